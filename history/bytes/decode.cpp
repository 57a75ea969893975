#include "decode.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "unicode.hpp"

namespace faultline {

namespace {

constexpr std::size_t look_bytes = 4;
constexpr std::size_t units_bytes = std::size_t{64} << 10;

// A byte-order mark, or plain characters of which every other byte is zero: histories begin with some.
std::optional<ByteOrder> utf16_of(std::string_view head) {
  if (head.starts_with("\xff\xfe") && head.substr(2) != std::string_view("\0\0", 2)) return ByteOrder::little_endian;
  if (head.starts_with("\xfe\xff")) return ByteOrder::big_endian;
  if (head.size() < look_bytes) return std::nullopt;
  const auto is_plain = [](char c) { return c > 0 && c < 0x7f; };
  if (is_plain(head[0]) && head[1] == 0 && is_plain(head[2]) && head[3] == 0) return ByteOrder::little_endian;
  if (head[0] == 0 && is_plain(head[1]) && head[2] == 0 && is_plain(head[3])) return ByteOrder::big_endian;
  return std::nullopt;
}

std::uint32_t unit_at(std::string_view units, std::size_t at, ByteOrder order) {
  const auto first = static_cast<unsigned char>(units[at]);
  const auto second = static_cast<unsigned char>(units[at + 1]);
  const unsigned unit = order == ByteOrder::big_endian ? (first << 8U | second) : (second << 8U | first);
  return unit;
}

}  // namespace

std::string utf8_text(std::string bytes) {
  constexpr std::string_view mark = "\xef\xbb\xbf";
  if (bytes.starts_with(mark)) return bytes.substr(mark.size());
  if (!utf16_of(std::string_view(bytes).substr(0, look_bytes))) return bytes;
  auto source = DecodedSource::open(ByteSource::memory(bytes, "text"));
  std::string text(bytes.size() * 3 / 2 + 1, '\0');  // a character of two bytes may become three
  for (std::size_t size = 0; source;) {
    const auto got = source.value().read(text.data() + size, text.size() - size);
    if (!got) break;
    size += got.value();
    if (got.value() > 0) continue;
    text.resize(size);
    return text;
  }
  return bytes;
}

Result<DecodedSource> DecodedSource::open(ByteSource source) {
  DecodedSource made(std::move(source));
  auto packed = made.look(&DecodedSource::raw);
  if (!packed) return packed.error();
  made.head_ = std::move(packed).value();
  if (const auto packing = packing_of(made.head_)) {
    made.unpacker_ = std::make_unique<Unpacker>(*packing, made.head_);
    auto text = made.look(&DecodedSource::unpacked);
    if (!text) return text.error();
    made.head_ = std::move(text).value();
  }
  made.utf16_ = utf16_of(made.head_);
  if (made.utf16_) {
    const bool mark = made.head_.starts_with("\xff\xfe") || made.head_.starts_with("\xfe\xff");
    made.units_ = made.head_.substr(mark ? 2 : 0);
    made.head_.clear();
  }
  return made;
}

Result<std::string> DecodedSource::look(Reader reader) {
  std::string head(look_bytes, '\0');
  std::size_t size = 0;
  while (size < look_bytes) {
    auto got = (this->*reader)(head.data() + size, look_bytes - size);
    if (!got) return got.error();
    if (got.value() == 0) break;
    size += got.value();
  }
  head.resize(size);
  return head;
}

Result<std::size_t> DecodedSource::unpacked(char* into, std::size_t size) {
  return unpacker_ ? unpacker_->read(source_, into, size) : source_.read(into, size);
}

Result<std::size_t> DecodedSource::read(char* into, std::size_t size) {
  if (!utf16_) {
    if (head_.empty()) return unpacked(into, size);
    const std::size_t known = std::min(size, head_.size());
    std::memcpy(into, head_.data(), known);
    head_.erase(0, known);
    if (known == size) return known;
    auto more = unpacked(into + known, size - known);
    if (!more) return more;
    return known + more.value();
  }
  if (text_at_ == text_.size()) {
    if (auto done = convert(); !done) return done.error();
  }
  const std::size_t given = std::min(size, text_.size() - text_at_);
  std::memcpy(into, text_.data() + text_at_, given);
  text_at_ += given;
  return given;
}

Result<void> DecodedSource::convert() {
  text_.clear();
  text_at_ = 0;
  const auto refused = [&](std::string_view expected, std::string_view found) {
    return Error::bad_input(
        fmt::format("{}:{}:{}: error: expected {}, found {}", escape_controls(name()), line_, column_, expected, found),
        "save the file as UTF-8");
  };
  while (text_.empty()) {
    const std::size_t held = units_.size();
    units_.resize(held + units_bytes);
    auto got = unpacked(units_.data() + held, units_bytes);
    if (!got) return got.error();
    units_.resize(held + got.value());
    const bool ended = got.value() == 0;
    std::size_t at = 0;
    while (at + 2 <= units_.size()) {
      std::uint32_t code = unit_at(units_, at, *utf16_);
      std::size_t taken = 2;
      if (code >= 0xd800 && code < 0xe000) {
        if (at + 4 > units_.size() && !ended) break;
        const std::uint32_t low = at + 4 <= units_.size() ? unit_at(units_, at + 2, *utf16_) : 0;
        if (code >= 0xdc00 || low < 0xdc00 || low >= 0xe000)
          return refused("UTF-16", fmt::format("half of a surrogate pair, {:04x}", code));
        code = 0x10000 + ((code - 0xd800) << 10U) + (low - 0xdc00);
        taken = 4;
      }
      ++column_;
      if (code == '\n') ++line_, column_ = 1;
      append_utf8(text_, code);
      at += taken;
    }
    units_.erase(0, at);
    if (!ended) continue;
    if (!units_.empty()) return refused("whole characters of UTF-16", "half of one at the end: the file is cut short");
    return {};
  }
  return {};
}

}  // namespace faultline
