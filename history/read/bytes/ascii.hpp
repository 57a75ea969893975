// Blanks of ASCII, as the readers take them whatever the locale.
#pragma once

#include <algorithm>
#include <string_view>

namespace faultline::ascii {

inline constexpr std::string_view blanks = " \t\r";
// What may stand between two events.
inline constexpr std::string_view separators = " \t\r\n,";

inline bool is_blank(std::string_view text) { return text.find_first_not_of(blanks) == std::string_view::npos; }

inline std::string_view without_blanks(std::string_view text) {
  const std::size_t start = text.find_first_not_of(blanks);
  if (start == std::string_view::npos) return {};
  return text.substr(start, text.find_last_not_of(blanks) + 1 - start);
}

inline std::string_view after_separators(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(separators), text.size()));
}

}  // namespace faultline::ascii
