#include "shell_command.hpp"

#include <fcntl.h>
#include <unistd.h>

#include "adapters/live/local/spawn.hpp"
#include "adapters/live/repeating.hpp"

namespace faultline::live::agent {

// The log, not a pipe: what the command leaves running would keep a pipe open.
Result<std::unique_ptr<ShellCommand>> ShellCommand::start(const std::string& command,
                                                          const std::map<std::string, std::string>& environment,
                                                          const std::filesystem::path& log) {
  auto output = open_output_file(log, O_APPEND, 0600);
  if (!output) return output.error();
  auto started = std::make_unique<ShellCommand>();
  started->log_ = std::move(output).value();
  const int file = started->log_.get();
  started->begin_ = ::lseek(file, 0, SEEK_END);
  auto child = spawn({.words = {"/bin/sh", "-c", command}, .environment = environment, .output = file, .errors = file});
  if (!child) return child.error();
  started->child_ = std::move(child).value();
  return started;
}

const std::optional<ShellResult>& ShellCommand::result() {
  if (const auto end = child_.ended(); end && !result_)
    result_ = {.status = end->exit_code, .output = last_bytes(log_, 4096, begin_)};
  return result_;
}

Result<ShellResult> run_shell(const std::string& command, const std::map<std::string, std::string>& environment,
                              const std::filesystem::path& log, Duration limit) {
  const auto started = ShellCommand::start(command, environment, log);
  if (!started) return started.error();
  ShellCommand& shell = *started.value();
  if (poll_until([&] { return shell.result().has_value(); }, limit, std::chrono::milliseconds(20)))
    return *shell.result();
  return Error::environment("it did not end within " + to_text(limit));
}

Result<ShellResult> run_outside_session(const std::string& command, std::map<std::string, std::string> environment,
                                        const std::filesystem::path& log, Duration limit) {
  environment[outside_command] = command;
  return run_shell(outside_session, environment, log, limit);
}

}  // namespace faultline::live::agent
