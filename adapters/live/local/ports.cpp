#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <algorithm>
#include <filesystem>

#include <faultline/text.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "ports.hpp"

namespace faultline::live {
namespace {

// A socket on which `use`, bind or connect, has succeeded or is under way.
Descriptor socket_for(const Endpoint& endpoint, int (*use)(int, const sockaddr*, socklen_t)) {
  sockaddr_in v4{.sin_family = AF_INET, .sin_port = htons(endpoint.port)};
  sockaddr_in6 v6{.sin6_family = AF_INET6, .sin6_port = htons(endpoint.port)};
  const bool is_v4 = ::inet_pton(AF_INET, endpoint.host.c_str(), &v4.sin_addr) == 1;
  errno = EINVAL;
  if (!is_v4 && ::inet_pton(AF_INET6, endpoint.host.c_str(), &v6.sin6_addr) != 1) return {};
  Descriptor socket(::socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int on = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const int done = is_v4 ? use(socket.get(), reinterpret_cast<const sockaddr*>(&v4), sizeof v4)
                         : use(socket.get(), reinterpret_cast<const sockaddr*>(&v6), sizeof v6);
  return done == 0 || errno == EINPROGRESS ? std::move(socket) : Descriptor();
}

}  // namespace

sockaddr_in socket_address(const std::string& host, std::uint16_t port) {
  sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port)};
  ::inet_pton(AF_INET, host.c_str(), &address.sin_addr);
  return address;
}

Descriptor listen_at(const Endpoint& endpoint) {
  Descriptor socket = socket_for(endpoint, ::bind);
  return socket && ::listen(socket.get(), SOMAXCONN) == 0 ? std::move(socket) : Descriptor();
}

Descriptor connect_to(const Endpoint& endpoint, Duration limit) {
  Descriptor socket = socket_for(endpoint, ::connect);
  if (!socket) return socket;
  pollfd waiting{.fd = socket.get(), .events = POLLOUT};
  int error = ETIMEDOUT;
  socklen_t size = sizeof error;
  if (::poll(&waiting, 1, static_cast<int>(limit / std::chrono::milliseconds(1))) > 0)
    ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  if (error != 0) socket.reset();
  errno = error;
  return socket;
}

int knock(const Endpoint& endpoint, Duration limit) { return connect_to(endpoint, limit) ? 0 : errno; }

std::uint16_t local_port_of(const Descriptor& socket) {
  sockaddr_in6 address{};  // IPv4 has its port at the same offset.
  socklen_t size = sizeof address;
  ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

bool holds_port(pid_t pid, const Endpoint& endpoint) {
  std::error_code gone;
  if (!std::filesystem::equivalent("/proc/thread-self/ns/net", "/proc/" + std::to_string(pid) + "/ns/net", gone))
    return false;
  const std::string port = ":" + std::to_string(endpoint.port);
  return std::ranges::any_of(listening_of(pid), [&](const std::string& at) {
    return at == endpoint.to_string() || at == "0.0.0.0" + port || at == "[::]" + port;
  });
}

std::string process_text(pid_t pid) {
  const std::string name = read_proc(proc_path(pid, "comm"));
  return "process " + std::to_string(pid) + " (" + escape_controls(name.substr(0, name.find('\n'))) + ")";
}

}  // namespace faultline::live
