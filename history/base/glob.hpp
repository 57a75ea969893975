// Globs, by which faults name files in both worlds. Not installed.
#pragma once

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

}  // namespace faultline
