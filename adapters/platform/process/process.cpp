#include "process.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "adapters/live/local/pidfd.hpp"
#include "adapters/platform/process_group.hpp"
#include "history/base/descriptor.hpp"
#include "history/base/phrases.hpp"

namespace faultline::inline platform {

namespace {

Result<Descriptor> created(const std::filesystem::path& path) {
  Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (file) return file;
  return Error::environment(fmt::format("{}: cannot create it: {}", path.string(), errno_text(errno)),
                            "check that the directory exists, is writable and has free space");
}

}  // namespace

Result<Child> Child::start(const ChildCommand& command) {
  const auto out = created(command.out);
  if (!out) return out.error();
  // The child inherits the lock, which shows that it is alive even after this process has died.
  ::flock(out.value().get(), LOCK_EX | LOCK_NB);
  const auto err = created(command.err);
  if (!err) return err.error();
  const Descriptor nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  const auto pid = start_child(command, {nothing.get(), out.value().get(), err.value().get()});
  if (!pid) return Error::environment("cannot start a process: " + pid.error().message, "lower budget.parallel");
  return Child(pid.value(), live::open_pidfd(pid.value()));
}

Child::Child(Child&& other) noexcept : pid_(std::exchange(other.pid_, -1)), pidfd_(std::exchange(other.pidfd_, -1)) {}

Child& Child::operator=(Child&& other) noexcept {
  std::swap(pid_, other.pid_);
  std::swap(pidfd_, other.pidfd_);
  return *this;
}

Child::~Child() {
  if (pid_ > 0) end_process_group(pid_);
  drop();
}

void Child::drop() {
  if (pidfd_ >= 0) ::close(pidfd_);
  pid_ = pidfd_ = -1;
}

std::optional<ChildEnd> Child::ended() {
  int status = 0;
  if (pid_ <= 0 || ::waitpid(pid_, &status, WNOHANG) != pid_) return std::nullopt;
  drop();
  if (WIFSIGNALED(status)) return ChildEnd{128 + WTERMSIG(status), WTERMSIG(status)};
  return ChildEnd{WEXITSTATUS(status), 0};
}

bool Child::awaits_terminal() const {
  siginfo_t stop{};
  if (pid_ <= 0 || ::waitid(P_PID, static_cast<id_t>(pid_), &stop, WSTOPPED | WNOHANG) != 0) return false;
  return stop.si_pid == pid_ && stop.si_status != SIGSTOP;
}

void Child::signal(int number) const {
  if (pid_ > 0) signal_process_group(pid_, number);
}

void wait_for_any(const std::vector<const Child*>& children, Duration most) {
  std::vector<pollfd> watched;
  bool all = true;
  for (const Child* child : children) {
    all = all && child->watched() >= 0;
    if (child->watched() >= 0) watched.push_back({child->watched(), POLLIN, 0});
  }
  constexpr int without_pidfd_ms = 20;
  const auto ms = static_cast<int>(
      std::clamp<std::int64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(most).count(), 1, 60'000));
  ::poll(watched.data(), watched.size(), all ? ms : std::min(ms, without_pidfd_ms));
}

std::string own_program() {
  std::error_code ignored;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  return ignored ? "faultline" : program.string();
}

}  // namespace faultline::inline platform
