// The sockets and addresses of this machine's network namespace, as /proc shows them.
#pragma once

#include <set>
#include <vector>

#include <faultline/live/leftovers.hpp>
#include <faultline/live/network.hpp>

namespace faultline::live::agent {

struct SocketEntry {
  Endpoint local, remote;
  bool is_udp = false;
  bool listens = false;  // For UDP: it is bound and not connected.
  bool is_established = false;
  std::string link;  // as in /proc/PID/fd: "socket:[4711]"

  [[nodiscard]] bool is_on_all_addresses() const { return local.host == "0.0.0.0" || local.host == "::"; }
};

std::vector<SocketEntry> all_sockets();
std::vector<SocketEntry> sockets_of(const std::vector<ProcessIdentity>& processes);
// The processes that accept TCP connections there. It leaves out init, which holds the sockets of activated services.
std::vector<pid_t> listeners_at(const Endpoint& endpoint);

// The addresses with which the daemon has a TCP connection to or from one of `ports`. Connections that come in at the
// first port are those of clients, and do not count.
std::set<std::string> peers_of(const std::vector<ProcessIdentity>& daemon, const std::vector<std::uint16_t>& ports);

// The addresses of all interfaces of this machine.
std::set<std::string> own_addresses();

}  // namespace faultline::live::agent
