// The value of --server-flags: words that are separated by spaces. A space behind a backslash is a part of its word.
#pragma once

#include <boost/algorithm/string/replace.hpp>

#include <string>
#include <vector>

namespace faultline::cli {

inline std::vector<std::string> flags_in(std::string_view text) {
  std::vector<std::string> flags(1);
  for (const char character : text) {
    if (character != ' ') {
      flags.back() += character;
    } else if (flags.back().ends_with('\\')) {
      flags.back().back() = ' ';
    } else {
      flags.emplace_back();
    }
  }
  std::erase(flags, "");
  return flags;
}

inline std::string text_of_flags(const std::vector<std::string>& flags) {
  std::string text;
  for (const std::string& flag : flags) text += (text.empty() ? "" : " ") + boost::replace_all_copy(flag, " ", "\\ ");
  return text;
}

// The same text, with `locate(FILE)` in place of the FILE of --config-file.
std::string with_config_file_at(std::string_view text, const auto& locate) {
  std::vector<std::string> flags = flags_in(text);
  for (std::size_t at = 0; at < flags.size(); ++at) {
    const std::size_t equals = flags[at].find('=');
    const std::string name = flags[at].substr(0, equals);
    if (name != "--config-file" && name != "-config-file") continue;
    if (equals != std::string::npos) {
      flags[at] = name + "=" + locate(flags[at].substr(equals + 1));
    } else if (++at < flags.size()) {
      flags[at] = locate(flags[at]);
    }
  }
  return text_of_flags(flags);
}

}  // namespace faultline::cli
