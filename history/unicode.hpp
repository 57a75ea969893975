// Just enough of Unicode for characters and escapes. Private to history/.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <faultline/result.hpp>

namespace faultline {

// REQUIRES: a code point, no surrogate.
void append_utf8(std::string& out, std::uint32_t code);

// The length of the well-formed character `text` begins with; 0 if it begins with none.
std::size_t utf8_length(std::string_view text);

bool is_utf8(std::string_view text);

// The byte order that a mark of UTF-16 at the start names.
std::optional<std::endian> utf16_mark(std::string_view bytes);

// Converts UTF-16 that comes in pieces.
class Utf16Decoder {
 public:
  explicit Utf16Decoder(std::endian order) : order_(order) {}
  // The whole characters that have come, as UTF-8. The last piece must not end within one. An error is at_line().
  Result<std::string> add(std::string_view piece, bool is_last);

 private:
  std::endian order_;
  std::string rest_;  // not yet converted
  std::uint32_t line_ = 1;
};

// The text as UTF-8 without a byte-order mark. Without such a mark the bytes stay as they are, for a parser to check.
Result<std::string> decoded_text(std::string bytes);

}  // namespace faultline
