#include "child_process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include <array>
#include <thread>

#include <fmt/format.h>

#include <faultline/live/traffic.hpp>

#include "adapters/live/local/procfs.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/platform/process_group.hpp"

namespace faultline::live::remote {
namespace {

bool is_ready_before(const Descriptor& socket, short event, Instant until) {
  for (pollfd watched{.fd = socket.get(), .events = event};;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - steady_now()).count();
    const int ready = ::poll(&watched, 1, static_cast<int>(std::max<std::int64_t>(left, 0)));
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

}  // namespace

Result<std::unique_ptr<ChildProcess>> ChildProcess::start(const std::vector<std::string>& command,
                                                          const std::filesystem::path& log) {
  std::unique_ptr<ChildProcess> started(new ChildProcess);
  started->name_ = command.front();
  started->errors_ = Descriptor(log.empty() ? ::memfd_create("errors", MFD_CLOEXEC)
                                            : ::open(log.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  std::array<int, 2> ends{};
  if (!started->errors_ || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Error::environment(fmt::format("cannot start {}: {}", command.front(), errno_text(errno)));
  started->stream_ = Descriptor(ends[0]);
  const Descriptor its_end(ends[1]);
  const int errors = started->errors_.get();
  auto child = spawn(
      {.command = command, .input = its_end.get(), .output = log.empty() ? its_end.get() : errors, .errors = errors});
  if (!child) return child.error();
  started->pid_ = child.value().pid();
  if (auto released = child.value().release(); !released) return released.error();
  return started;
}

ChildProcess::~ChildProcess() {
  if (pid_ != 0) end_process_group(pid_);
}

Error ChildProcess::failure(const std::string& what) const {
  return Error::environment(name_ + " " + what + last_lines(read_proc(fmt::format("/proc/self/fd/{}", errors_.get()))));
}

Result<void> ChildProcess::send(std::string_view bytes, Duration limit) {
  for (const Instant until = steady_now() + limit; !bytes.empty();) {
    if (!is_ready_before(stream_, POLLOUT, until)) return failure("read nothing for " + to_text(limit));
    const auto size = ::send(stream_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (size < 0 && errno != EAGAIN) return failure("has closed the connection");
    bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  }
  return {};
}

Result<std::string> ChildProcess::read_line(Duration limit) {
  constexpr std::size_t longest_line = 16 << 20;
  for (const Instant until = steady_now() + limit; received_.find('\n') == std::string::npos;) {
    if (received_.size() > longest_line) return failure("printed too long a line");
    if (!is_ready_before(stream_, POLLIN, until)) return failure("gave no reply within " + to_text(limit));
    std::array<char, 1 << 14> chunk{};
    const auto size = ::recv(stream_.get(), chunk.data(), chunk.size(), MSG_DONTWAIT);
    if (size <= 0) return failure("has closed the connection");
    received_.append(chunk.data(), static_cast<std::size_t>(size));
  }
  std::string line = received_.substr(0, received_.find('\n'));
  received_.erase(0, line.size() + 1);
  return line;
}

bool ChildProcess::finish(Duration limit) {
  ::shutdown(stream_.get(), SHUT_WR);
  for (const Instant until = steady_now() + limit;; std::this_thread::sleep_for(std::chrono::milliseconds(20))) {
    // It is not reaped here, so that its process group can still be signalled.
    siginfo_t ended{};
    ::waitid(P_PID, static_cast<id_t>(pid_), &ended, WEXITED | WNOHANG | WNOWAIT);
    if (ended.si_pid != 0) return true;
    if (steady_now() >= until) return false;
  }
}

}  // namespace faultline::live::remote
