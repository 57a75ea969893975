// ChunkReader: the text of a file as a window that slides forward. Private to history/.
//
// Only the unread part is held; it grows beyond one chunk only for an event longer than that, up to max_event_bytes.
// After the window's end there are always `padding` readable zero bytes, so that a parser may look ahead without bounds
// checks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <faultline/result.hpp>

#include "clean.hpp"
#include "decode.hpp"

namespace faultline {

inline constexpr std::size_t max_event_bytes = std::size_t{16} << 20;

class ChunkReader {
 public:
  static constexpr std::size_t padding = 128;
  static constexpr std::size_t chunk = std::size_t{256} << 10;

  // `stop`: see ReadOptions.
  explicit ChunkReader(DecodedSource source, std::function<std::string_view()> stop = {});

  // The unread bytes at hand. Invalidated by more().
  [[nodiscard]] std::string_view window() const { return {buffer_.get() + begin_, end_ - begin_}; }
  [[nodiscard]] bool at_end() const { return eof_; }  // the window holds all that is left
  void consume(std::size_t bytes) { begin_ += bytes; }
  // Adds at least one byte to the window unless the end is reached. False if nothing was added: at_end(), or the window
  // is full.
  Result<bool> more();

  // Takes away from now on, and from the window, what clean() does. Costs a look at every chunk.
  // REQUIRES: the window begins outside of quotes, now and whenever more() is called.
  void clean_as(Quoting quoting);
  [[nodiscard]] std::uint64_t colours() const { return colours_; }  // that were taken away
  // For files whose lines end with a carriage return alone: each becomes a newline.
  void end_lines_at_returns();

  [[nodiscard]] const std::string& name() const { return source_.name(); }
  [[nodiscard]] std::uint64_t size_hint() const { return source_.size_hint(); }
  [[nodiscard]] bool was_utf16() const { return source_.was_utf16(); }

 private:
  void make_room(std::size_t bytes);
  void clean_from(std::size_t fresh);

  DecodedSource source_;
  std::unique_ptr<char[]> buffer_;
  std::size_t capacity_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  bool eof_ = false;
  std::function<std::string_view()> stop_;
  std::optional<Quoting> quoting_;
  std::string unfinished_;  // the start of what may have to be taken away; follows the window
  std::uint64_t colours_ = 0;
  bool returns_ = false;
};

}  // namespace faultline
