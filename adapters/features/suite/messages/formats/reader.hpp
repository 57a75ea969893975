// A Reader reads one format from a stream of bytes. This header also has the parts that all readers share.
//
// Inside this module, bytes that cannot be read raise Unreadable. A reader that knows where the next message begins
// catches it and continues. Otherwise the connection's Decoder catches it, and ignores the rest of the connection.
#pragma once

#include "adapters/features/suite/messages/decoder.hpp"

namespace faultline::wire::formats {

using Role = WireMessage::Role;

inline constexpr std::size_t most_open_calls = 16384, most_values = std::size_t{1} << 20U;

inline constexpr const char* unknown_format = "the format is unknown; name a program in [messages] decoder";

struct Unreadable {
  std::string problem;
};
[[noreturn]] void unreadable(std::string problem);
// Keeps the first problem of a read.
void note_problem(Decoded& decoded, std::string problem);

// Each raises Unreadable beyond its limit.
std::size_t checked_size(std::uint64_t bytes);
void check_depth(std::size_t depth);
void check_open_calls(std::size_t calls);

// Bounds the values of one message by its size, because zero fields take memory and time but no bytes.
class ValueBudget {
 public:
  explicit ValueBudget(std::size_t bytes = 0) { add_bytes(bytes); }
  void add_bytes(std::size_t bytes) { allowed_ += 64 * bytes; }
  void spend(std::size_t values);

 private:
  std::size_t allowed_ = 1024, spent_ = 0;
};

// A position in bytes that it does not own. Reading past their end raises Unreadable.
class Cursor {
 public:
  explicit Cursor(std::string_view bytes = {}) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  [[nodiscard]] std::size_t left() const { return static_cast<std::size_t>(end_ - at_); }
  [[nodiscard]] std::string_view rest() const { return {at_, left()}; }
  std::uint8_t byte();
  std::string_view take(std::uint64_t count);
  std::uint64_t big_endian(std::size_t width);
  std::uint64_t little_endian(std::size_t width);
  std::uint64_t varint();

 private:
  const char* at_;
  const char* end_;
};

// The header of a frame that begins with the length of its payload.
struct LengthPrefix {
  std::size_t width = 4;
  bool is_big_endian = true;
  std::size_t header = width;

  // The payload of the first frame, if all of it is there.
  [[nodiscard]] std::optional<std::string_view> payload(std::string_view bytes) const;
};

// State that a reader has once for each direction.
template <class T>
struct Directions {
  T forth = {}, back = {};
  T& operator[](bool is_forth) { return is_forth ? forth : back; }
};

class Reader {
 public:
  virtual ~Reader() = default;
  // Adds the messages that these bytes complete, and keeps the bytes of an incomplete one.
  void feed(bool forth, std::string_view bytes, Decoded& decoded);
  [[nodiscard]] bool is_inside_message(bool forth) { return !unread_[forth].empty(); }
  [[nodiscard]] virtual std::string_view format() const = 0;

 private:
  // Reads one piece from the start of `bytes`, which are not empty, and returns its size. If it returns 0, it gets the
  // same bytes again with more behind them, and must not scan them again.
  virtual std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) = 0;

  Directions<std::string> unread_;
};

// Whether a stream is of a format. More bytes change only the answer `undecided`.
enum class Match : std::uint8_t { no, undecided, yes };
// A `?` in the pattern stands for any byte.
Match match_start(std::string_view bytes, std::string_view pattern);

std::uint64_t digest_of_bytes(std::string_view bytes);
// Valid UTF-8 that differs for different bytes. It is escaped with backslashes, and if long, cut and given a digest.
std::string text_of_bytes(std::string_view bytes);
// The key of a map as text, as in JSON.
Value text_key(const Value& key);

}  // namespace faultline::wire::formats
