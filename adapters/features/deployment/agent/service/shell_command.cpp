#include "shell_command.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "adapters/live/local/spawn.hpp"
#include "adapters/live/repeating.hpp"
#include "adapters/platform/process_group.hpp"

namespace faultline::live::agent {
namespace {

constexpr std::streamoff most_text = 4096;

std::string text_from(const std::filesystem::path& file, std::streamoff begin) {
  std::ifstream in(file, std::ios::binary | std::ios::ate);
  if (!in) return {};
  const std::streamoff size = in.tellg();
  begin = std::max<std::streamoff>({begin, size - most_text, 0});
  in.seekg(begin);
  std::string text(static_cast<std::size_t>(std::max<std::streamoff>(0, size - begin)), 0);
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(in.gcount()));
  return text;
}

}  // namespace

// The log, not a pipe: what the command leaves running would keep a pipe open.
Result<std::unique_ptr<ShellCommand>> ShellCommand::start(const std::string& command,
                                                          const std::map<std::string, std::string>& environment,
                                                          const std::filesystem::path& log) {
  const Descriptor output(::open(log.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  if (!output) return Error::environment("cannot write " + log.string() + ": " + errno_text(errno));
  const auto begin = ::lseek(output.get(), 0, SEEK_END);
  auto child = spawn({.command = {"/bin/sh", "-c", command},
                      .environment = environment,
                      .output = output.get(),
                      .errors = output.get()});
  if (!child) return child.error();
  std::unique_ptr<ShellCommand> started(new ShellCommand(child.value().pid(), log, begin));
  if (auto released = child.value().release(); !released) return released.error();
  return started;
}

// Until the shell is reaped, the number of its process group cannot be reused.
ShellCommand::~ShellCommand() {
  if (!result()) end_process_group(pid_);
}

const std::optional<ShellResult>& ShellCommand::result() {
  if (int status = 0; !result_ && ::waitpid(pid_, &status, WNOHANG) != 0)
    result_ = {.status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status),
               .output = text_from(log_, begin_)};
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
