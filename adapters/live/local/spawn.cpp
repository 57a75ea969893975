#include "spawn.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <functional>
#include <thread>

#include <faultline/live/programs.hpp>
#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "history/base/write_bytes.hpp"
#include "leftovers/end_processes.hpp"
#include "secrets/secrets.hpp"

namespace faultline::live {

Result<std::string> find_program(const std::string& name) {
  errno = EISDIR;  // unless access() finds another reason
  if (auto found = program_in(name, search_path() + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"))
    return *found;
  if (name.find('/') != std::string::npos)
    return Error::environment("cannot execute " + name + ": " + errno_text(errno));
  return Error::environment("program '" + name + "' not found in PATH", "install the package that provides it");
}

Result<Child> spawn(ChildCommand command) {
  const auto program = find_program(command.words.front());
  if (!program) return program.error();
  command.program = program.value();
  return Child::start(command);
}

namespace {

using Clock = std::chrono::steady_clock;

// Drains a running command until it closes both outputs; false: the limit passed.
bool drain(Descriptor& output, Descriptor& errors, CommandResult& result, Clock::time_point until,
           const std::function<bool()>& is_stopping) {
  constexpr int look_again_ms = 100;
  constexpr std::size_t most = 1U << 20;
  while (output || errors) {
    std::array<pollfd, 2> watched{pollfd{output.get(), POLLIN, 0}, pollfd{errors.get(), POLLIN, 0}};
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now()).count();
    if (left <= 0 || (is_stopping && is_stopping())) return false;
    if (::poll(watched.data(), watched.size(), std::min(static_cast<int>(left), look_again_ms)) < 0 && errno != EINTR)
      return false;
    const auto take = [](Descriptor& from, short events, std::string& into) {
      if (events == 0) return;
      std::array<char, 4096> chunk{};
      const auto n = ::read(from.get(), chunk.data(), chunk.size());
      if (n <= 0) from.reset();
      if (n > 0 && into.size() < most) into.append(chunk.data(), static_cast<std::size_t>(n));
    };
    take(output, watched[0].revents, result.output);
    take(errors, watched[1].revents, result.errors);
  }
  return true;
}

// A file in memory that holds the text, to be read from its beginning.
Result<Descriptor> file_of(const std::string& text) {
  Descriptor file(::memfd_create("input", MFD_CLOEXEC));
  if (file && write_bytes(file.get(), text, 0) == 0) return file;
  return Error::environment("cannot create a file in memory: " + errno_text(errno));
}

}  // namespace

Result<CommandResult> run_command(const std::vector<std::string>& command, const std::string& input,
                                  const std::string& name_space, Duration limit,
                                  const std::function<bool()>& is_stopping) {
  const auto until = Clock::now() + limit;
  auto in = file_of(input);
  auto out = open_socket_pair();
  auto err = open_socket_pair();
  if (!in || !out || !err) return !in ? in.error() : !out ? out.error() : err.error();
  Descriptor space;
  if (!name_space.empty()) {
    space = Descriptor(::open(name_space.c_str(), O_RDONLY | O_CLOEXEC));
    if (!space) return Error::environment("cannot open network namespace " + name_space + ": " + errno_text(errno));
  }
  auto child = spawn({.words = command,
                      .input = in.value().get(),
                      .output = out.value().writing.get(),
                      .errors = err.value().writing.get(),
                      .name_space = space.get()});
  if (!child) return child.error();
  out.value().writing.reset();
  err.value().writing.reset();
  CommandResult result;
  if (!drain(out.value().reading, err.value().reading, result, until, is_stopping)) {
    kill_group_and_wait(child.value().pid());
    return Error::environment(command.front() + " did not end within " + to_text(limit));
  }
  while (!child.value().ended()) wait_for_any({&child.value()}, limit);
  result.status = child.value().end().exit_code;
  return result;
}

Result<std::string> run_checked(const std::vector<std::string>& command, const std::string& input,
                                const std::string& name_space) {
  auto result = run_command(command, input, name_space);
  if (!result) return result.error();
  if (result.value().status == 0) return std::move(result.value().output);
  std::string line;
  for (const auto& word : command) line += (line.empty() ? "" : " ") + word;
  if (!name_space.empty()) line += " (in " + name_space + ")";
  return Error::environment(line + " failed with status " + std::to_string(result.value().status) + ": " +
                            clip(escape_controls(result.value().errors), 500));
}

Result<void> run_in_namespace(const std::string& name_space, const std::function<void()>& work) {
  const Descriptor space(::open(name_space.c_str(), O_RDONLY | O_CLOEXEC));
  if (!space) return Error::environment("cannot open network namespace " + name_space + ": " + errno_text(errno));
  int error = 0;
  try {
    std::thread([&] {
      if (::setns(space.get(), CLONE_NEWNET) != 0) {
        error = errno;
      } else {
        work();
      }
    }).join();
  } catch (const std::system_error& e) {
    return Error::environment(std::string("cannot start a thread: ") + e.what());
  }
  if (error != 0) return Error::environment("cannot enter network namespace " + name_space + ": " + errno_text(error));
  return {};
}

std::map<std::string, std::string> as_command(std::map<std::string, std::string> environment) {
  environment[command_variable] = std::to_string(::getpid());
  return environment;
}

std::vector<std::string> as_user(const std::string& user, std::vector<std::string> command) {
  // Unlike su and runuser, setpriv becomes the command, so that signals reach it.
  constexpr const char* script =
      R"sh(exec setpriv --reuid "$0" --regid "$(id -g -- "$0")" --init-groups --pdeathsig keep -- "$@")sh";
  if (!user.empty()) command.insert(command.begin(), {"/bin/sh", "-c", script, user});
  return command;
}

std::vector<std::string> within(const std::string& folder, const std::map<std::string, std::string>& environment,
                                const std::vector<std::string>& command) {
  std::vector<std::string> whole{"env"};
  for (const auto& [name, value] : environment) whole.push_back(name + "=" + value);
  whole.insert(whole.end(), {"/bin/sh", "-c", R"(cd "$1" && shift && exec "$@")", "sh", folder});
  whole.insert(whole.end(), command.begin(), command.end());
  return whole;
}

Result<std::string> output_of(Result<CommandResult> ran, const std::string& program) {
  if (!ran) {
    const std::string& why = ran.error().message;  // may name the first word of within()
    return Error::environment(why.starts_with("env ") ? program + why.substr(3) : why, ran.error().remedy);
  }
  if (ran.value().status == 0) return std::move(ran.value().output);
  return Error::environment(
      program + " ended with status " + std::to_string(ran.value().status) +
      last_lines(without_nuls(ran.value().errors.empty() ? ran.value().output : ran.value().errors)));
}

std::string last_lines(std::string_view text) {
  constexpr int most_lines = 10;
  constexpr std::size_t widest = 300;
  std::string quoted;
  for (int lines = 0; lines < most_lines && !text.empty();) {
    const std::size_t begin = text.rfind('\n') + 1;
    if (begin < text.size()) {
      quoted.insert(0, "\n  | " + escape_controls(mask_secrets(clip(text.substr(begin), widest))));
      ++lines;
    }
    text = text.substr(0, begin == 0 ? 0 : begin - 1);
  }
  return quoted;
}

}  // namespace faultline::live
