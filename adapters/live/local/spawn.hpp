// Runs the commands of the harness, each in a session of its own. Any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "adapters/platform/child.hpp"

namespace faultline::live {

// Starts the command with the program that find_program() gives for its first word.
Result<Child> spawn(ChildCommand command);

// The absolute path of a program: as given if it holds a slash, else from PATH and then the system's own directories.
Result<std::string> find_program(const std::string& name);

struct CommandResult {
  int status = 0;      // exit status, or 128 + signal
  std::string output;  // at most 1 MiB of each
  std::string errors;
};

// Runs a command to its end with `input` as stdin, killing it at the limit or when asked to stop. A status other than 0 is not an error.
// `name_space`: path of a network namespace to run it in; empty: the calling thread's.
Result<CommandResult> run_command(const std::vector<std::string>& command, const std::string& input,
                                  const std::string& name_space, Duration limit = std::chrono::seconds(10),
                                  const std::function<bool()>& is_stopping = {});
// The same, and a status other than 0 is an error that quotes what the command said. Returns its output.
Result<std::string> run_checked(const std::vector<std::string>& command, const std::string& input,
                                const std::string& name_space);

// Marks a command of the harness, unlike a daemon. The fault proxy lets its connections pass through every cut.
inline constexpr const char* command_variable = "FAULTLINE_COMMAND_OF";
// The variables, with that mark.
std::map<std::string, std::string> as_command(std::map<std::string, std::string> environment);
// The command as another user's, for root; without a user as it is.
std::vector<std::string> as_user(const std::string& user, std::vector<std::string> command);
// The command in this folder, with these variables.
std::vector<std::string> within(const std::string& folder, const std::map<std::string, std::string>& environment,
                                const std::vector<std::string>& command);
// Its output; a status other than 0 is an error that names the program and quotes the end of what it said.
Result<std::string> output_of(Result<CommandResult> ran, const std::string& program);
// The end of what a program said, to be put behind a message: each line harmless, behind a bar.
std::string last_lines(std::string_view text);

// Runs `work` in a thread of its own inside a network namespace, to its end.
Result<void> run_in_namespace(const std::string& name_space, const std::function<void()>& work);

}  // namespace faultline::live
