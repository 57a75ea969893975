#include "ci_commands.hpp"

namespace faultline {

std::string without_inline_ci_commands(std::string_view text) {
  std::string safe;
  safe.reserve(text.size());
  for (const char c : text) {
    if (c == '[' && (safe.ends_with("##") || safe.ends_with("##vso"))) {
      safe += "\\u005b";
    } else {
      safe += c;
    }
  }
  return safe;
}

std::string without_ci_commands(std::string_view text) {
  std::string safe;
  safe.reserve(text.size());
  bool begins_line = true;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (begins_line && text.substr(at).starts_with("::")) {
      safe += "\\u003a";
    } else {
      safe += c;
    }
    const bool is_visible = c > ' ' && c <= '~';
    begins_line = c == '\n' || c == '\r' || (begins_line && !is_visible);
  }
  return without_inline_ci_commands(safe);
}

}  // namespace faultline
