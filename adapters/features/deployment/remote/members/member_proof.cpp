#include "member_proof.hpp"

#include <sys/socket.h>

#include <array>

#include <fmt/format.h>

#include "adapters/live/local/ports.hpp"
#include "adapters/live/repeating.hpp"
#include "history/base/hex.hpp"

namespace faultline::live::remote {
namespace {

Result<std::set<std::uint16_t>> caller_ports(NodeLink& link) {
  const auto reply = link.ask({{"do", "callers"}});
  if (!reply) return reply.error();
  return reply.value().value("ports", std::set<std::uint16_t>());
}

Result<bool> sees_new_connections(NodeLink& link, const Endpoint& endpoint) {
  // A busy server of another cluster may get one connection from the same port by chance.
  constexpr std::size_t needed = 4, most_attempts = 32;
  const auto before = caller_ports(link);
  if (!before) return before.error();
  std::vector<Descriptor> connections;
  std::set<std::uint16_t> ports;
  while (ports.size() < needed && connections.size() < most_attempts) {
    const Descriptor& connection = connections.emplace_back(connect_to(endpoint, std::chrono::seconds(5)));
    if (!connection) return false;
    if (!before.value().contains(local_port_of(connection))) ports.insert(local_port_of(connection));
  }
  const auto during = caller_ports(link);
  if (!during) return during.error();
  return ports.size() == needed && std::ranges::includes(during.value(), ports);
}

void relay_connection(NodeLink& link, const Descriptor& socket, const std::stop_token& stop) {
  for (bool is_new = true; !stop.stop_requested(); is_new = false) {
    std::array<char, 1 << 12> bytes{};
    const auto size = ::recv(socket.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (size == 0 || (size < 0 && errno != EAGAIN)) return;
    const std::string_view request(bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    const auto reply = link.ask({{"do", "relay"}, {"hex", to_hex(request)}, {"is_new", is_new}});
    const auto answer = reply ? from_hex(reply.value().value("hex", "")) : std::nullopt;
    if (!answer || ::send(socket.get(), answer->data(), answer->size(), MSG_NOSIGNAL) < 0) return;
  }
}

}  // namespace

Result<void> prove_member(NodeLink& link, const Endpoint& endpoint,
                          const std::function<Result<bool>(const Endpoint&)>& is_member_at) {
  const auto is_seen = sees_new_connections(link, endpoint);
  if (!is_seen) return is_seen.error();
  if (is_seen.value()) return {};

  const Descriptor listener = listen_at({"127.0.0.1", 0});
  const std::jthread tunnel([&](const std::stop_token& stop) {
    while (rest(std::chrono::milliseconds(5), stop)) {
      if (const Descriptor socket(::accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC)); socket)
        relay_connection(link, socket, stop);
    }
  });
  if (const auto is_same = is_member_at({"127.0.0.1", local_port_of(listener)}); is_same && is_same.value()) return {};
  const bool is_ssh = link.sidecar() == nullptr;
  return Error::environment(
      fmt::format("the {} may lead to another cluster: the server there was not shown to be member {} at {}",
                  is_ssh ? "login " + link.node().ssh.to_string() : link.route(), link.node().name,
                  endpoint.to_string()),
      is_ssh ? "check ~/.ssh/config and --inventory"
             : "check the runtime's context; for a system other than etcd, give the containers' own addresses as "
               "endpoints");
}

}  // namespace faultline::live::remote
