// The user's shell commands against a running cluster, as child processes with their output in a log. One thread.
#pragma once

#include <filesystem>
#include <map>

#include "adapters/platform/child.hpp"

namespace faultline::runner {

using Variables = std::map<std::string, std::string>;

// The words that run a command of the shell in the current directory, with these variables, from wherever they are started.
std::vector<std::string> shell_command(const std::string& command, Variables variables);

// One line for a person, without secrets.
std::string shown_line(const std::string& text);
// Only the program of a command, for results. Its arguments may hold a secret that has no name.
std::string shown_program(const std::string& command);
// The last lines of a command's output as one such line, behind a colon. Empty if there was no output.
std::string quoted_output(const std::string& output);

// Starts the words in a process group of their own. Both of their outputs are appended to the log.
Result<Child> start_logged(const std::vector<std::string>& words, const std::filesystem::path& log,
                           bool outlives_faultline = false);

// Returns `root` unless it is this process, its process group and its descendants. A server on one of the ports is left
// out, with the readers of its output, because it is a member that a command has started.
std::vector<pid_t> all_but_members(pid_t root, const std::vector<std::string>& member_ports);
// Ends those processes. Returns false if one could not be ended.
bool end_all_but_members(pid_t root, const std::vector<std::string>& member_ports);

// The same for a command that still runs. `root` is its own pid, or that of this process.
void end_command(Child& command, pid_t root, const std::vector<std::string>& member_ports);

// Reads the log of the commands as it grows, and records when each part arrived, for the run's timeline.
class CommandLog {
 public:
  explicit CommandLog(std::filesystem::path file) : file_(std::move(file)) {}

  [[nodiscard]] const std::filesystem::path& file() const { return file_; }
  // An unfinished last line is returned only once the command has ended.
  std::vector<std::string> new_lines(bool has_ended);

 private:
  std::filesystem::path file_;
  std::uint64_t offset_ = 0;
};

}  // namespace faultline::runner
