#include "child_start.hpp"

#include <fcntl.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include <array>
#include <csignal>

#include "history/base/phrases.hpp"
#include "process_group.hpp"

extern char** environ;  // NOLINT(readability-redundant-declaration): Not every system declares it.

namespace faultline::inline platform {
namespace {

std::vector<char*> pointers(std::vector<std::string>& texts) {
  std::vector<char*> list(texts.size() + 1);
  for (std::size_t i = 0; i < texts.size(); ++i) list[i] = texts[i].data();
  return list;
}

std::vector<std::string> environment_of(const ChildCommand& command) {
  std::vector<std::string> variables = command.variables;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text(*variable);
    if (!command.path_first.empty() && text.starts_with("PATH=")) {
      variables.push_back("PATH=" + command.path_first + ":" + std::string(text.substr(5)));
    } else {
      variables.emplace_back(text);
    }
  }
  return variables;
}

// Between fork and exec, it may call only what is safe in a signal handler. It returns if the program cannot be executed.
void become(const ChildCommand& command, ChildStreams streams, char** words, char** environment,
            [[maybe_unused]] pid_t parent) {
  if (command.has_own_group) ::setpgid(0, 0);
  // A signal that came since the fork is still pending. It must end this process, where the parent's handler would only count it.
  for (const int number : {SIGINT, SIGTERM, SIGPIPE}) ::signal(number, SIG_DFL);
  sigset_t nothing;
  sigemptyset(&nothing);
  ::sigprocmask(SIG_SETMASK, &nothing, nullptr);
  ::dup2(streams.input, STDIN_FILENO);
  ::dup2(streams.output, STDOUT_FILENO);
  ::dup2(streams.errors, STDERR_FILENO);
  if (!command.directory.empty() && ::chdir(command.directory.c_str()) != 0) return;
#ifdef __linux__
  if (!command.outlives_parent) ::prctl(PR_SET_PDEATHSIG, command.ends_at_once ? SIGKILL : SIGTERM);
  if (::getppid() != parent) return;
  // The pipe that reports a failure has to stay open until exec.
  if (!command.inherits_descriptors && ::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) != 0)
    ::closefrom(STDERR_FILENO + 1);
  ::execvpe(words[0], words, environment);
#else
  environ = environment;
  ::execvp(words[0], words);
#endif
}

}  // namespace

Result<pid_t> start_child(const ChildCommand& command, ChildStreams streams) {
  std::vector<std::string> words{command.program}, variables = environment_of(command);
  words.insert(words.end(), command.words.begin(), command.words.end());
  std::vector<char*> word_list = pointers(words), variable_list = pointers(variables);
  Pipe failure = command.must_execute ? Pipe::open() : Pipe();
  const pid_t parent = ::getpid();
  sigset_t all, before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t pid = ::fork();
  if (pid == 0) become(command, streams, word_list.data(), variable_list.data(), parent);
  int problem = errno;
  if (pid == 0) {
    [[maybe_unused]] const ssize_t written = ::write(failure.writing.get(), &problem, sizeof problem);
    ::_exit(127);
  }
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0) return Error::environment(errno_text(problem));
  if (command.has_own_group) ::setpgid(pid, pid);  // as the child does itself, whoever comes first
  failure.writing.reset();
  ssize_t reported = 0;
  while ((reported = ::read(failure.reading.get(), &problem, sizeof problem)) < 0 && errno == EINTR) continue;
  if (reported <= 0) return pid;
  end_process_group(pid);
  return Error::environment(errno_text(problem));
}

Pipe Pipe::open() {
  std::array<int, 2> ends{-1, -1};
  if (::pipe(ends.data()) != 0) return {};
  for (const int end : ends) ::fcntl(end, F_SETFD, FD_CLOEXEC);
  return {.reading = Descriptor(ends[0]), .writing = Descriptor(ends[1])};
}

}  // namespace faultline::inline platform
