// Compares the values of a parameter, which are texts. Pure; not installed.
#pragma once

#include <faultline/time.hpp>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace faultline {

// Returns the least of a list of whole numbers or of durations, and nothing for any other list. REQUIRES: it has a word.
inline std::optional<std::string> smallest_amount(const std::vector<std::string>& words) {
  std::map<Duration, std::string> by_size;
  for (const std::string& word : words) {
    const bool is_number = !word.empty() && word.find_first_not_of("0123456789") == std::string::npos;
    const auto size = parse_duration(is_number ? word + "ns" : word);
    if (!size) return std::nullopt;
    by_size.emplace(size.value(), word);
  }
  return by_size.begin()->second;
}

}  // namespace faultline
