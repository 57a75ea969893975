// The user's commands on a node. Their output is appended to a log. One owner.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "adapters/platform/child.hpp"

namespace faultline::live::agent {

struct ShellResult {
  int status = 0;
  std::string output;  // the last 4 KiB
};
// Runs a command for /bin/sh to its end, its output appended to the log.
Result<ShellResult> run_shell(const std::string& command, const std::map<std::string, std::string>& environment,
                              const std::filesystem::path& log, Duration limit);
// The same for a command whose daemon has to outlive the ssh session, at whose end logind may kill its processes.
Result<ShellResult> run_outside_session(const std::string& command, std::map<std::string, std::string> environment,
                                        const std::filesystem::path& log, Duration limit);

// A command for /bin/sh that runs while its owner does other work. Its output is appended to the log.
class ShellCommand {
 public:
  static Result<std::unique_ptr<ShellCommand>> start(const std::string& command,
                                                     const std::map<std::string, std::string>& environment,
                                                     const std::filesystem::path& log);
  // Kills its process group only if it still runs. Otherwise that may hold a daemon.
  ~ShellCommand() { child_.ended(); }

  // Nothing: it still runs.
  const std::optional<ShellResult>& result();

 private:
  Child child_;
  Descriptor log_;
  off_t begin_ = 0;  // of its output in the log
  std::optional<ShellResult> result_;
};

// The script that does that. The command travels in the variable `outside_command`, because some versions of systemd-run
// expand a `$` in their arguments.
inline constexpr const char* outside_command = "faultline_command";
inline constexpr const char* outside_session =
    "scope='systemd-run --scope --quiet --no-ask-password'; $scope true 2>/dev/null || scope=; "
    "exec $scope sh -c 'eval \"`printenv faultline_command`\"'";

}  // namespace faultline::live::agent
