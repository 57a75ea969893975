#include "child.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __linux__
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "adapters/live/local/pidfd.hpp"
#endif

#include <algorithm>
#include <array>

#include "process_group.hpp"

extern char** environ;  // NOLINT(readability-redundant-declaration): Not every system declares it.

namespace faultline::inline platform {
namespace {

constexpr int cannot_execute = 126;

// What a child reports instead of executing its program.
struct StartFailure {
  const char* step;  // a literal, which has the same address in the parent
  int error;
};

// Everything that the child needs, made before the fork.
struct ForkedChild {
  const ChildCommand& command;
  char** words;
  char** environment;
  int input, output, errors, name_space, gate, parents_end, before_exec_descriptor;
  pid_t parent;

  void require(bool has_succeeded, const char* step) const {
    if (has_succeeded) return;
    const StartFailure failure{step, errno};
    [[maybe_unused]] const ssize_t written = ::write(gate, &failure, sizeof failure);
    ::_exit(cannot_execute);
  }

  [[noreturn]] void run() {
    // A parent that was started with closed standard streams has descriptors below 3, which the redirections would overwrite.
    for (int* descriptor : {&input, &output, &errors, &name_space, &gate, &parents_end, &before_exec_descriptor}) {
      if (*descriptor >= 0 && *descriptor < 3) *descriptor = ::fcntl(*descriptor, F_DUPFD_CLOEXEC, 3);
    }
    ::close(parents_end);
#ifdef __linux__
    require(::prctl(PR_SET_PDEATHSIG, command.death_signal) == 0, "prctl: ");
    if (::getppid() != parent) ::_exit(cannot_execute);  // It has died before the signal was armed.
    require(name_space < 0 || ::setns(name_space, CLONE_NEWNET) == 0, "entering its network namespace: ");
    const rlimit locks{.rlim_cur = command.lock_limit, .rlim_max = RLIM_INFINITY};
    require(command.lock_limit == 0 || ::setrlimit(RLIMIT_LOCKS, &locks) == 0, "setrlimit: ");
#endif
    if (command.group == ChildCommand::Group::session) ::setsid();
    if (command.group == ChildCommand::Group::own) ::setpgid(0, 0);
    require(::dup2(input, 0) >= 0 && ::dup2(output, 1) >= 0 && ::dup2(errors, 2) >= 0, "redirecting its output: ");
    require(command.directory.empty() || ::chdir(command.directory.c_str()) == 0,
            "changing to its working directory: ");
    reset_signals();
    wait_at_gate();
    if (command.function) call_function();
    if (!command.inherits_descriptors) mark_close_on_exec();
    require(command.before_exec == nullptr || command.before_exec(before_exec_descriptor) == 0,
            "being put under supervision: ");
    environ = environment;
    require((command.program.empty() ? ::execvp(words[0], words) : ::execv(command.program.c_str(), words)) == 0, "");
    ::_exit(cannot_execute);
  }

  // A signal that came since the fork is still pending. It must end this process, where the parent's handler would only count it.
  void reset_signals() const {
    for (int number = 1; number < NSIG; ++number) {
      const bool is_changed_by_parent = number == SIGINT || number == SIGTERM || number == SIGPIPE;
      if (is_changed_by_parent || command.group == ChildCommand::Group::session) ::signal(number, SIG_DFL);
    }
    sigset_t nothing;
    sigemptyset(&nothing);
    ::sigprocmask(SIG_SETMASK, &nothing, nullptr);
  }

  void wait_at_gate() const {
    char go = 0;
    ssize_t count = 0;
    while ((count = ::read(gate, &go, 1)) < 0 && errno == EINTR) continue;
    if (count != 1) ::_exit(cannot_execute);
  }

  // No exception may reach the stack that was copied from the parent.
  [[noreturn]] void call_function() const noexcept {
    ::close(gate);
#ifdef __linux__
    ::closefrom(3);
#endif
    ::_exit(command.function());
  }

  static void mark_close_on_exec() {
#ifdef __linux__
    if (::close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) == 0) return;
    constexpr int most = 65536;  // Linux before 5.11
    for (int descriptor = 3; descriptor < most; ++descriptor) ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
#endif
  }
};

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> list(texts.size() + 1);
  for (std::size_t i = 0; i < texts.size(); ++i) list[i] = texts[i].data();
  return list;
}

std::vector<std::string> environment_of(const ChildCommand& command) {
  std::vector<std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::string name(text.substr(0, text.find('=')));
    const bool is_withheld = command.is_withheld != nullptr && command.is_withheld(name);
    if (!is_withheld && !command.environment.contains(name)) variables.emplace_back(text);
  }
  for (const auto& [name, value] : command.environment) variables.push_back(name + "=" + value);
  return variables;
}

ChildEnd end_with(int status) {
  if (WIFSIGNALED(status)) return {128 + WTERMSIG(status), WTERMSIG(status)};
  return {WEXITSTATUS(status), 0};
}

int poll_timeout(Duration limit) {
  const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(limit).count();
  return static_cast<int>(std::clamp<std::int64_t>(milliseconds, 0, 60'000));
}

Result<StreamEnds> stream_ends(int result, const std::array<int, 2>& ends) {
  if (result != 0)
    return Error::environment("cannot create a pipe: " + errno_text(errno),
                              "raise the limit of open files (ulimit -n)");
  for (const int end : ends) ::fcntl(end, F_SETFD, FD_CLOEXEC);
  return StreamEnds{.reading = Descriptor(ends[0]), .writing = Descriptor(ends[1])};
}

}  // namespace

Result<Child> Child::fork_to_gate(const ChildCommand& command) {
  FL_ASSERT(!command.words.empty());
  auto gate = open_socket_pair();
  if (!gate) return gate.error();
  const Descriptor nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
  if (!nothing) return Error::environment("cannot open /dev/null: " + errno_text(errno));
  const auto or_nothing = [&](int descriptor) { return descriptor >= 0 ? descriptor : nothing.get(); };
  std::vector<std::string> words = command.words, variables = environment_of(command);
  std::vector<char*> word_list = pointers_to(words), variable_list = pointers_to(variables);
  ForkedChild forked{.command = command,
                     .words = word_list.data(),
                     .environment = variable_list.data(),
                     .input = or_nothing(command.input),
                     .output = or_nothing(command.output),
                     .errors = or_nothing(command.errors),
                     .name_space = command.name_space,
                     .gate = gate.value().reading.get(),
                     .parents_end = gate.value().writing.get(),
                     .before_exec_descriptor = command.before_exec_descriptor,
                     .parent = ::getpid()};
  Child child;
  child.name_ = command.program.empty() ? words.front() : command.program;
  // No handler of this process may run in the child.
  sigset_t all, before;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t pid = ::fork();
  if (pid == 0) forked.run();
  const int error = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0)
    return Error::environment("cannot fork for " + child.name_ + ": " + errno_text(error), "free memory or processes");
  child.pid_ = pid;
  child.gate_ = std::move(gate.value().writing);
  return child;
}

Result<void> Child::open_gate() {
  constexpr Duration exec_limit = std::chrono::seconds(10);
  const Descriptor gate = std::move(gate_);
  const bool is_sent = ::send(gate.get(), "1", 1, MSG_NOSIGNAL) == 1;
  if (!is_ready_within(gate, POLLIN, exec_limit))
    return Error::environment(name_ + " was not executed within " + to_text(exec_limit));
  StartFailure failure{};
  const ssize_t size = ::read(gate.get(), &failure, sizeof failure);
  if (size == 0 && is_sent) return {};  // Executing the program has closed the other end.
  if (size != sizeof failure) return Error::environment("the child that was to execute " + name_ + " ended early");
  return Error::environment("cannot start " + name_ + ": " + failure.step + errno_text(failure.error));
}

Result<Child> Child::start(const ChildCommand& command) {
  auto child = fork_to_gate(command);
  if (auto opened = child ? child.value().open_gate() : Result<void>(); !opened) return opened.error();
  return child;
}

Child& Child::operator=(Child&& other) noexcept {
  end();
  pid_ = std::exchange(other.pid_, 0);
  end_ = other.end_;
  gate_ = std::move(other.gate_);
  name_ = std::move(other.name_);
  return *this;
}

void Child::signal(int number) const {
  if (pid_ != 0) signal_process_group(pid_, number);
}

bool Child::exits_within(Duration limit) const {
  for (const auto began = std::chrono::steady_clock::now(); pid_ != 0;) {
    siginfo_t exit{};
    if (::waitid(P_PID, static_cast<id_t>(pid_), &exit, WEXITED | WNOHANG | WNOWAIT) != 0 || exit.si_pid != 0) break;
    const Duration left = limit - (std::chrono::steady_clock::now() - began);
    if (left <= Duration()) return false;
    wait_for_any({this}, left);
  }
  return true;
}

std::optional<ChildEnd> Child::ended() {
  if (pid_ == 0) return end_;
  int status = 0;
  const pid_t reaped = ::waitpid(pid_, &status, WNOHANG);
  if (reaped == 0) return std::nullopt;
  pid_ = 0;
  // The status is lost if the kernel has reaped it, as it does while SIGCHLD is ignored. That must not pass for a success.
  return end_ = reaped < 0 ? ChildEnd{cannot_execute} : end_with(status);
}

ChildEnd Child::end() {
  if (pid_ != 0) end_ = end_with(end_process_group(std::exchange(pid_, 0)));
  return end_;
}

bool Child::awaits_terminal() const {
  siginfo_t stop{};
  if (pid_ == 0 || ::waitid(P_PID, static_cast<id_t>(pid_), &stop, WSTOPPED | WNOHANG) != 0) return false;
  return stop.si_pid == pid_ && stop.si_status != SIGSTOP;
}

void wait_for_any(const std::vector<const Child*>& children, Duration most) {
  constexpr Duration without_pidfd = std::chrono::milliseconds(20);
  std::vector<Descriptor> pinned;
  std::vector<pollfd> watched;
#ifdef __linux__
  for (const Child* child : children) {
    if (pinned.emplace_back(live::open_pidfd(child->pid()))) watched.push_back({pinned.back().get(), POLLIN, 0});
  }
#endif
  if (watched.size() < children.size()) most = std::min(most, without_pidfd);
  ::poll(watched.data(), watched.size(), std::max(1, poll_timeout(most)));
}

Result<StreamEnds> open_pipe() {
  std::array<int, 2> ends{};
  return stream_ends(::pipe(ends.data()), ends);
}

Result<StreamEnds> open_socket_pair() {
  std::array<int, 2> ends{};
  return stream_ends(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), ends);
}

bool is_ready_within(const Descriptor& descriptor, short events, Duration limit) {
  const auto began = std::chrono::steady_clock::now();
  for (Duration left = limit;;) {
    pollfd watched{descriptor.get(), events, 0};
    const int ready = ::poll(&watched, 1, poll_timeout(left));
    left = limit - (std::chrono::steady_clock::now() - began);
    if (ready > 0 || left <= Duration() || (ready < 0 && errno != EINTR)) return ready > 0;
  }
}

Result<Descriptor> open_output_file(const std::filesystem::path& path, int flags, mode_t mode) {
  Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | flags, mode));
  if (file) return file;
  return Error::environment(path.string() + ": cannot create it: " + errno_text(errno),
                            "check that the directory exists, is writable and has free space");
}

std::string last_bytes(const Descriptor& file, off_t most, off_t begin) {
  struct stat facts{};
  if (::fstat(file.get(), &facts) != 0) return {};
  std::string text(static_cast<std::size_t>(most), '\0');
  const ssize_t size = ::pread(file.get(), text.data(), text.size(), std::max(begin, facts.st_size - most));
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return text;
}

std::string own_program() {
  std::error_code ignored;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  return ignored ? "faultline" : program.string();
}

}  // namespace faultline::inline platform
