// Splits the words after a subcommand into options and arguments. It checks their form, and Settings their values.
//
// An option is `--name VALUE` or `--name=VALUE`, and the last of several counts. All words after `--` are arguments.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "options.hpp"

namespace faultline::cli {

struct CommandLine {
  struct Argument {
    std::string word;
    const OptionSpec* previous = nullptr;  // the option just before it, for which it may have been meant
  };

  std::map<std::string_view, std::string> options;  // A flag has "true" or "false".
  std::vector<std::string> keys;                    // the values of --set
  std::vector<Argument> arguments;
  // An unknown option takes the next word with it, so with one of these `arguments` may be incomplete.
  std::vector<std::string> errors;

  [[nodiscard]] bool is_on(std::string_view flag) const { return options.contains(flag) && options.at(flag) == "true"; }
};

CommandLine split_command_line(const VerbSpec& verb, const std::vector<std::string>& words);

}  // namespace faultline::cli
