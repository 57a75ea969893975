#include "command_stream.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include <array>

#include <faultline/live/traffic.hpp>

#include "adapters/live/local/spawn.hpp"

namespace faultline::live::remote {

Result<CommandStream> CommandStream::start(const std::vector<std::string>& command, const std::filesystem::path& log) {
  CommandStream started;
  started.name_ = command.front();
  started.errors_ = Descriptor(log.empty() ? ::memfd_create("errors", MFD_CLOEXEC)
                                           : ::open(log.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  if (!started.errors_) return Error::environment("cannot start " + command.front() + ": " + errno_text(errno));
  auto ends = open_socket_pair();
  if (!ends) return ends.error();
  started.stream_ = std::move(ends.value().reading);
  const int its_end = ends.value().writing.get(), errors = started.errors_.get();
  auto child = spawn({.words = command, .input = its_end, .output = log.empty() ? its_end : errors, .errors = errors});
  if (!child) return child.error();
  started.child_ = std::move(child).value();
  return started;
}

Error CommandStream::failure(const std::string& what) const {
  return Error::environment(name_ + " " + what + last_lines(last_bytes(errors_, 1 << 16)));
}

Result<void> CommandStream::send(std::string_view bytes, Duration limit) {
  for (const Instant until = steady_now() + limit; !bytes.empty();) {
    if (!is_ready_within(stream_, POLLOUT, until - steady_now())) return failure("read nothing for " + to_text(limit));
    const auto size = ::send(stream_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (size < 0 && errno != EAGAIN) return failure("has closed the connection");
    bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  }
  return {};
}

Result<std::string> CommandStream::read_line(Duration limit) {
  constexpr std::size_t longest_line = 16 << 20;
  for (const Instant until = steady_now() + limit; received_.find('\n') == std::string::npos;) {
    if (received_.size() > longest_line) return failure("printed too long a line");
    if (!is_ready_within(stream_, POLLIN, until - steady_now()))
      return failure("gave no reply within " + to_text(limit));
    std::array<char, 1 << 14> chunk{};
    const auto size = ::recv(stream_.get(), chunk.data(), chunk.size(), MSG_DONTWAIT);
    if (size <= 0) return failure("has closed the connection");
    received_.append(chunk.data(), static_cast<std::size_t>(size));
  }
  std::string line = received_.substr(0, received_.find('\n'));
  received_.erase(0, line.size() + 1);
  return line;
}

void CommandStream::finish(Duration limit) {
  ::shutdown(stream_.get(), SHUT_WR);
  std::ignore = child_.exits_within(limit);
}

}  // namespace faultline::live::remote
