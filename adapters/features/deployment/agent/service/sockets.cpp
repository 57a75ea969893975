#include "sockets.hpp"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "adapters/live/procfs/procfs.hpp"

namespace faultline::live::agent {
namespace {

Endpoint endpoint_in_table(const std::string& column) {
  const std::size_t colon = column.find(':');
  return {address_in_table(column.substr(0, colon).c_str()),
          static_cast<std::uint16_t>(std::strtoul(column.c_str() + colon + 1, nullptr, 16))};
}

}  // namespace

std::vector<SocketEntry> all_sockets() {
  std::vector<SocketEntry> sockets;
  for (const std::string table : {"tcp", "tcp6", "udp", "udp6"}) {
    std::istringstream lines(read_proc("/proc/net/" + table));
    for (std::string line; std::getline(lines, line);) {
      std::array<std::string, 10> columns;  // as in proc_net(5)
      std::istringstream words(line);
      for (std::string& column : columns) words >> column;
      if (!words || columns[0] == "sl") continue;
      const bool is_udp = table.starts_with("udp");
      const auto state = std::strtol(columns[3].c_str(), nullptr, 16);
      sockets.push_back({.local = endpoint_in_table(columns[1]),
                         .remote = endpoint_in_table(columns[2]),
                         .is_udp = is_udp,
                         .listens = state == (is_udp ? TCP_CLOSE : TCP_LISTEN),
                         .is_established = !is_udp && state == TCP_ESTABLISHED,
                         .link = "socket:[" + columns[9] + "]"});
    }
  }
  return sockets;
}

std::vector<SocketEntry> sockets_of(const std::vector<ProcessIdentity>& processes) {
  std::set<std::string> links;
  for (const ProcessIdentity& process : processes) links.merge(descriptor_links_of(process.pid));
  std::vector<SocketEntry> sockets = all_sockets();
  std::erase_if(sockets, [&](const SocketEntry& socket) { return !links.contains(socket.link); });
  return sockets;
}

std::vector<pid_t> listeners_at(const Endpoint& endpoint) {
  std::vector<std::string> wanted;
  for (const SocketEntry& socket : all_sockets()) {
    const bool has_address = socket.is_on_all_addresses() || socket.local.host == endpoint.host;
    if (socket.listens && !socket.is_udp && socket.local.port == endpoint.port && has_address)
      wanted.push_back(socket.link);
  }
  if (wanted.empty()) return {};
  std::vector<pid_t> holders = all_processes();
  std::erase_if(holders, [&](pid_t pid) {
    // systemd holds the sockets that it activates. In a container, the first process may be the server itself.
    const bool is_systemd = pid == 1 && read_proc("/proc/1/comm") == "systemd\n";
    return is_systemd || std::ranges::find_first_of(wanted, descriptor_links_of(pid)) == wanted.end();
  });
  return holders;
}

std::set<std::string> peers_of(const std::vector<ProcessIdentity>& daemon, const std::vector<std::uint16_t>& ports) {
  std::set<std::string> peers;
  for (const SocketEntry& socket : sockets_of(daemon)) {
    const bool has_port =
        std::ranges::count(ports, socket.local.port) + std::ranges::count(ports, socket.remote.port) > 0;
    if (socket.is_established && has_port && socket.local.port != ports.front()) peers.insert(socket.remote.host);
  }
  return peers;
}

std::set<std::string> own_addresses() {
  std::set<std::string> addresses;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return addresses;
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    const int family = each->ifa_addr == nullptr ? AF_UNSPEC : each->ifa_addr->sa_family;
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (family == AF_INET)
      ::inet_ntop(family, &reinterpret_cast<const sockaddr_in*>(each->ifa_addr)->sin_addr, text.data(), text.size());
    if (family == AF_INET6)
      ::inet_ntop(family, &reinterpret_cast<const sockaddr_in6*>(each->ifa_addr)->sin6_addr, text.data(), text.size());
    if (text[0] != 0) addresses.insert(text.data());
  }
  ::freeifaddrs(first);
  return addresses;
}

}  // namespace faultline::live::agent
