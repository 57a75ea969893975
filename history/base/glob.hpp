// Globs, by which faults name files in both worlds. Not installed.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace faultline {

// Whether all of the path matches: `*` any characters, also '/', and `?` one. An empty glob matches everything.
inline bool glob_matches(std::string_view glob, std::string_view path) {
  if (glob.empty()) return true;
  std::size_t g = 0, p = 0, star = std::string_view::npos, retry = 0;
  while (p < path.size()) {
    if (g < glob.size() && (glob[g] == '?' || (glob[g] == path[p] && glob[g] != '*'))) {
      ++g, ++p;
    } else if (g < glob.size() && glob[g] == '*') {
      star = g++;
      retry = p;
    } else if (star != std::string_view::npos) {
      g = star + 1;
      p = ++retry;
    } else {
      return false;
    }
  }
  while (g < glob.size() && glob[g] == '*') ++g;
  return g == glob.size();
}

// The path with * for each word that has a digit.
inline std::string glob_of_path(std::string_view path) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto is_in_word = [&](char c) { return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  std::string glob;
  while (!path.empty()) {
    const auto length = static_cast<std::size_t>(std::ranges::find_if_not(path, is_in_word) - path.begin());
    const std::string_view word = path.substr(0, std::max<std::size_t>(length, 1));
    glob += std::ranges::any_of(word, is_digit) ? "*" : word;
    path.remove_prefix(word.size());
  }
  return glob;
}

}  // namespace faultline
