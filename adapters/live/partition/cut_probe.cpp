#include "cut_probe.hpp"

#include <arpa/inet.h>
#include <fmt/ranges.h>
#include <sys/socket.h>

#include <thread>

#include "history/base/descriptor.hpp"
#include "local/spawn.hpp"

namespace faultline::live {
namespace {

struct ProbeSocket {
  std::string host;
  Descriptor socket;
  sockaddr_storage address{};
  socklen_t size = sizeof address;
};

// Without a socket if the calling thread's namespace does not have the address.
ProbeSocket bind_probe_socket(const std::string& host) {
  ProbeSocket probe{.host = host};
  const bool is_v6 = host.find(':') != std::string::npos;
  probe.address.ss_family = is_v6 ? AF_INET6 : AF_INET;
  auto* address = reinterpret_cast<sockaddr*>(&probe.address);
  void* number = &reinterpret_cast<sockaddr_in*>(address)->sin_addr;
  if (is_v6) number = &reinterpret_cast<sockaddr_in6*>(address)->sin6_addr;
  probe.socket = Descriptor(::socket(address->sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  mark_as_probe(probe.socket.get());
  if (::inet_pton(address->sa_family, host.c_str(), number) != 1 ||
      ::bind(probe.socket.get(), address, probe.size) != 0 ||
      ::getsockname(probe.socket.get(), address, &probe.size) != 0)
    probe.socket.reset();
  return probe;
}

// How many datagrams left. Each holds the position of its sender.
std::int64_t send_probes(const std::vector<ProbeSocket>& sources, const std::vector<ProbeSocket>& sinks,
                         std::size_t sender) {
  std::int64_t sent = 0;
  for (const ProbeSocket& source : sources) {
    for (const ProbeSocket& sink : sinks) {
      if (source.address.ss_family != sink.address.ss_family) continue;
      const auto* to = reinterpret_cast<const sockaddr*>(&sink.address);
      sent += ::sendto(source.socket.get(), &sender, sizeof sender, 0, to, sink.size) > 0 ? 1 : 0;
    }
  }
  return sent;
}

}  // namespace

void mark_as_probe(int socket) {
  ::setsockopt(socket, IPPROTO_IP, IP_TTL, &probe_time_to_live, sizeof probe_time_to_live);
}

Result<CutProbe> probe_pairs(const std::vector<ProbedNode>& nodes,
                             const std::set<std::pair<std::size_t, std::size_t>>& pairs) {
  // A virtual link delivers within the call that sends, unless the neighbour has to be looked up first.
  constexpr auto flight_time = std::chrono::milliseconds(10);
  std::vector<std::vector<ProbeSocket>> sockets(nodes.size());
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto entered = run_in_namespace(nodes[i].name_space, [&] {
      for (const std::string& host : nodes[i].addresses) {
        if (ProbeSocket probe = bind_probe_socket(host); probe.socket) sockets[i].push_back(std::move(probe));
      }
    });
    if (!entered) return entered.error();
  }
  CutProbe result;
  for (const auto& [from, to] : pairs) {
    const std::int64_t sent = send_probes(sockets[from], sockets[to], from);
    result.datagrams += sent;
    result.pairs += sent > 0 ? 1 : 0;
  }
  std::this_thread::sleep_for(flight_time);
  for (std::size_t to = 0; to < nodes.size(); ++to) {
    for (const ProbeSocket& sink : sockets[to]) {
      for (std::size_t from = 0; ::recv(sink.socket.get(), &from, sizeof from, 0) == sizeof from;) {
        if (pairs.contains({from, to}))
          result.crossed.push_back(fmt::format("{}->{} ({})", nodes[from].name, nodes[to].name, sink.host));
      }
    }
  }
  return result;
}

Error partition_leaks(const std::vector<std::string>& crossed) {
  return Error::environment(fmt::format("a probe crossed the partition: {}", fmt::join(crossed, ", ")),
                            "install nftables for IPv6, and give each node the address that its packets come from");
}

std::string partition_unfelt(const std::vector<std::string>& links) {
  return fmt::format(
      "data still arrived on open connections ({}), so another firewall rule may come before ours; install nft on "
      "the hosts",
      fmt::join(links, ", "));
}

std::string partition_unconfirmed(const std::string& node, const std::string& reason) {
  return fmt::format("it is not known whether the open connections of {} fell silent: {}", node, reason);
}

}  // namespace faultline::live
