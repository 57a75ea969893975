#include "peer_barrier.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <mutex>
#include <set>

#include "adapters/live/local/ports.hpp"
#include "adapters/live/repeating.hpp"

namespace faultline::live::agent {
namespace {

constexpr std::chrono::milliseconds greeting_limit(1000);

std::string greeting_of(const PeerBarrier& barrier, const NodeName& node) {
  return "faultline " + barrier.run_id + " " + node + " blocked\n";
}

// Sends this node's greeting, and returns what the other end has sent.
std::string exchange_greetings(const PeerBarrier& barrier, const Descriptor& socket) {
  const std::string own = greeting_of(barrier, barrier.node);
  pollfd reply{.fd = socket.get(), .events = POLLIN};
  if (::send(socket.get(), own.data(), own.size(), MSG_NOSIGNAL) < 0 || ::poll(&reply, 1, greeting_limit.count()) <= 0)
    return {};
  std::array<char, 512> bytes{};
  const auto size = ::recv(socket.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  return {bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

}  // namespace

bool await_peers(const PeerBarrier& barrier, const std::function<bool()>& may_wait) {
  std::mutex mutex;
  std::map<std::string, Endpoint> awaited;  // by greeting
  for (const auto& [node, port] : barrier.peer_ports) {
    if (node != barrier.node) awaited[greeting_of(barrier, node)] = port;
  }
  const auto greet = [&](const Descriptor& socket) {
    const std::string greeting = exchange_greetings(barrier, socket);
    const std::scoped_lock lock(mutex);
    awaited.erase(greeting);
  };
  const auto still_awaited = [&] {
    const std::scoped_lock lock(mutex);
    return awaited;
  };
  const Descriptor listener = listen_at(barrier.peer_ports.at(barrier.node));
  const std::jthread acceptor = repeat_every(std::chrono::milliseconds(2), [&] {
    if (const Descriptor accepted(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)); accepted) greet(accepted);
  });
  while (!still_awaited().empty()) {
    for (const auto& [greeting, port] : still_awaited()) {
      if (!may_wait()) return false;
      if (const Descriptor connection = connect_to(port, greeting_limit)) greet(connection);
    }
    std::this_thread::sleep_for(greeting_limit / 2);
  }
  return true;
}

}  // namespace faultline::live::agent
