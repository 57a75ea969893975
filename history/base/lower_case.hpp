// Text with the letters of ASCII in lower case, whatever the locale. Pure; not installed.
#pragma once

#include <string>
#include <string_view>

namespace faultline {

inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

}  // namespace faultline
