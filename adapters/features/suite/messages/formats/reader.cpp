#include "reader.hpp"

#include <fmt/format.h>

#include "history/unicode.hpp"

namespace faultline::wire::formats {

void unreadable(std::string problem) { throw Unreadable{std::move(problem)}; }

void note_problem(Decoded& decoded, std::string problem) {
  if (decoded.problem.empty()) decoded.problem = std::move(problem);
}

std::size_t checked_size(std::uint64_t bytes) {
  if (bytes > largest_message) unreadable(fmt::format("a message is larger than {} MiB", largest_message >> 20U));
  return bytes;
}

void check_depth(std::size_t depth) {
  if (depth > deepest_nesting) unreadable(fmt::format("a message is nested more than {} levels deep", deepest_nesting));
}

void check_open_calls(std::size_t calls) {
  if (calls > most_open_calls) unreadable(fmt::format("a connection has more than {} open calls", most_open_calls));
}

void ValueBudget::spend(std::size_t values) {
  spent_ += values;
  if (spent_ > allowed_ || spent_ > most_values) unreadable("a message has too many values");
}

std::uint8_t Cursor::byte() {
  if (at_ == end_) unreadable("a message ends inside a field");
  return static_cast<std::uint8_t>(*at_++);
}

std::string_view Cursor::take(std::uint64_t count) {
  if (count > left()) unreadable("a message ends inside a field");
  at_ += count;
  return {at_ - count, count};
}

std::uint64_t Cursor::big_endian(std::size_t width) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < width; ++i) number = number << 8U | byte();
  return number;
}

std::uint64_t Cursor::little_endian(std::size_t width) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < width; ++i) number |= std::uint64_t{byte()} << (8 * i);
  return number;
}

std::uint64_t Cursor::varint() {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const std::uint64_t next = byte();
    number |= (next & 0x7fU) << shift;
    if (next < 0x80) return number;
  }
  unreadable("a number in a message has more than 64 bits");
}

std::optional<std::string_view> LengthPrefix::payload(std::string_view bytes) const {
  if (bytes.size() < header) return std::nullopt;
  Cursor cursor(bytes);
  const std::size_t size = checked_size(is_big_endian ? cursor.big_endian(width) : cursor.little_endian(width));
  if (bytes.size() < header + size) return std::nullopt;
  return bytes.substr(header, size);
}

void Reader::feed(bool forth, std::string_view bytes, Decoded& decoded) {
  std::string& unread = unread_[forth];
  if (!unread.empty()) bytes = unread.append(bytes);
  while (!bytes.empty()) {
    const std::size_t used = step(forth, bytes, decoded);
    if (used == 0) break;
    bytes.remove_prefix(used);
  }
  // A new string releases the memory of a large message.
  if (bytes.size() != unread.size()) std::string(bytes).swap(unread);
}

Match match_start(std::string_view bytes, std::string_view pattern) {
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (i == bytes.size()) return Match::undecided;
    if (pattern[i] != '?' && pattern[i] != bytes[i]) return Match::no;
  }
  return Match::yes;
}

std::uint64_t digest_of_bytes(std::string_view bytes) { return std::hash<std::string_view>()(bytes); }

std::string text_of_bytes(std::string_view bytes) {
  constexpr std::size_t longest_shown = 200;
  constexpr std::string_view hex_digits = "0123456789abcdef";
  const char* const end = bytes.data() + std::min(bytes.size(), longest_shown);
  std::string text;
  for (const char* at = bytes.data(); at != end;) {
    const char* const start = at;
    while (at != end && *at >= ' ' && *at <= '~' && *at != '\\') ++at;
    text.append(start, static_cast<std::size_t>(at - start));
    if (at == end) break;
    const auto byte = static_cast<std::uint8_t>(*at);
    if (const std::size_t length = byte < 0xc2 ? 0 : utf8_length({at, end})) {
      text.append(at, length);
      at += length;
    } else {
      text.append({'\\', 'x', hex_digits[byte >> 4U], hex_digits[byte & 15U]});
      ++at;
    }
  }
  if (bytes.size() > longest_shown) text += fmt::format("… ({} bytes, {:016x})", bytes.size(), digest_of_bytes(bytes));
  return text;
}

Value text_key(const Value& key) {
  if (key.is_string()) return key;
  if (key.is_list() || key.is_map()) return fmt::format("{:016x}", key.hash());
  return key.to_string();
}

}  // namespace faultline::wire::formats
