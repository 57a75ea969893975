#include "unicode.hpp"

#include <simdjson.h>

#include <algorithm>
#include <cstring>
#include <locale>

namespace faultline {

void append_utf8(std::string& out, std::uint32_t code) {
  const auto add = [&out](std::uint32_t byte) { out += static_cast<char>(static_cast<unsigned char>(byte)); };
  if (code < 0x80) {
    add(code);
  } else if (code < 0x800) {
    add(0xc0 | code >> 6);
    add(0x80 | (code & 0x3f));
  } else if (code < 0x10000) {
    add(0xe0 | code >> 12);
    add(0x80 | (code >> 6 & 0x3f));
    add(0x80 | (code & 0x3f));
  } else {
    add(0xf0 | code >> 18);
    add(0x80 | (code >> 12 & 0x3f));
    add(0x80 | (code >> 6 & 0x3f));
    add(0x80 | (code & 0x3f));
  }
}

std::size_t utf8_length(std::string_view text) {
  for (std::size_t length = 1; length <= std::min<std::size_t>(4, text.size()); ++length) {
    if (is_utf8(text.substr(0, length))) return length;
  }
  return 0;
}

bool is_utf8(std::string_view text) { return simdjson::validate_utf8(text.data(), text.size()); }

std::optional<std::endian> utf16_mark(std::string_view bytes) {
  if (bytes.starts_with("\xff\xfe")) return std::endian::little;
  if (bytes.starts_with("\xfe\xff")) return std::endian::big;
  return std::nullopt;
}

// iconv would load a module for UTF-16, which a static program cannot.
Result<std::string> Utf16Decoder::add(std::string_view piece, bool is_last) {
  rest_ += piece;
  std::u16string units(rest_.size() / 2, 0);
  std::memcpy(units.data(), rest_.data(), 2 * units.size());
  if (order_ != std::endian::native) std::ranges::transform(units, units.begin(), std::byteswap<char16_t>);
  std::u8string text(3 * units.size(), 0);
  const char16_t* units_end = nullptr;
  char8_t* text_end = nullptr;
  std::mbstate_t state{};
  const auto result = std::use_facet<std::codecvt<char16_t, char8_t, std::mbstate_t>>(std::locale::classic())
                          .out(state, units.data(), units.data() + units.size(), units_end, text.data(),
                               text.data() + text.size(), text_end);
  rest_.erase(0, 2 * static_cast<std::size_t>(units_end - units.data()));
  line_ += static_cast<std::uint32_t>(std::count(text.data(), text_end, u8'\n'));
  if (result == std::codecvt_base::error || (is_last && !rest_.empty()))
    return Error::at_line(line_, "expected UTF-16, found half of a character", "save the file as UTF-8");
  return std::string(text.data(), text_end);
}

Result<std::string> decoded_text(std::string bytes) {
  if (const auto order = utf16_mark(bytes)) return Utf16Decoder(*order).add(std::string_view(bytes).substr(2), true);
  if (bytes.starts_with("\xef\xbb\xbf")) bytes.erase(0, 3);
  return bytes;
}

}  // namespace faultline
