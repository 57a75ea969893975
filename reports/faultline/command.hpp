// Command: a command of faultline as data. Only the output that shows it knows where its reader stands. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace faultline {

// faultline VERB PATH --system SYSTEM OPTIONS…
struct Command {
  std::string verb = {};  // empty if there is no command
  std::string path = {};
  std::vector<std::string> options = {};
  std::string system = {};  // the user's description, as it is named from the working directory
};

// Quoted for a POSIX shell.
std::string shell_words(std::span<const std::string> words);
// The same for a command. A relative path is put below `directory`, unless that is empty.
std::string command_line(std::string_view program, const Command& command, std::string_view directory = {});

}  // namespace faultline
