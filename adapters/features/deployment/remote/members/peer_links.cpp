#include "peer_links.hpp"

#include <algorithm>

namespace faultline::live::remote {
namespace {

using Socket = agent::MemberSurvey::Socket;

bool is_loopback(const std::string& host) { return host.starts_with("127.") || host == "::1"; }

bool is_outward_address(const std::string& host) {
  const bool is_numeric =
      host.find(':') != std::string::npos || host.find_first_not_of("0123456789.") == std::string::npos;
  return is_numeric && !host.empty() && !is_loopback(host) && host != "0.0.0.0" && host != "::";
}

std::set<Socket> outward_sockets(const SurveyedMember& member) {
  std::set<Socket> sockets = member.survey.tcp;
  sockets.insert(member.survey.udp.begin(), member.survey.udp.end());
  std::erase_if(sockets, [](const Socket& socket) { return is_loopback(socket.first); });
  return sockets;
}

struct PeerConnection {
  std::size_t from = 0, to = 0;  // members
  std::string source;
  Socket destination;
};

std::vector<PeerConnection> connections_among(const std::vector<SurveyedMember>& members) {
  std::vector<PeerConnection> connections;
  for (std::size_t from = 0; from < members.size(); ++from) {
    for (const auto& [source, destination] : members[from].survey.outgoing) {
      if (members[from].survey.addresses.contains(destination.first)) continue;
      for (std::size_t to = 0; to < members.size(); ++to) {
        const agent::MemberSurvey& other = members[to].survey;
        const bool has_port = std::ranges::count(other.tcp, destination.second, &Socket::second) > 0;
        if (has_port && other.addresses.contains(destination.first))
          connections.push_back({from, to, source, destination});
      }
    }
  }
  return connections;
}

std::set<std::uint16_t> peer_ports_of(const SurveyedMember& member, bool do_peers_use_client_port) {
  std::set<std::uint16_t> ports;
  for (const Endpoint& listed : member.listed) ports.insert(listed.port);
  if (!ports.empty()) return ports;
  for (const Socket& socket : outward_sockets(member)) ports.insert(socket.second);
  ports.erase(member.client.port);
  if (ports.empty() || do_peers_use_client_port) ports.insert(member.client.port);
  return ports;
}

// Once a connection is cut, a peer tries the other addresses of the member's name, such as one of IPv6.
std::set<std::string> addresses_of_name(const SurveyedMember& member, const std::set<std::uint16_t>& ports,
                                        const std::vector<SurveyedMember>& all) {
  std::set<std::string> addresses;
  for (const std::string& address : member.survey.addresses) {
    const auto accepts_it = [&](const Socket& socket) {
      const bool is_wildcard =
          socket.first == "::" || (socket.first == "0.0.0.0" && address.find(':') == std::string::npos);
      return is_wildcard && ports.contains(socket.second);
    };
    const auto resolves_it = [&](const SurveyedMember& peer) {
      return peer.resolved.contains(address) && !peer.survey.addresses.contains(address);
    };
    if (std::ranges::any_of(outward_sockets(member), accepts_it) && std::ranges::any_of(all, resolves_it))
      addresses.insert(address);
  }
  return addresses;
}

}  // namespace

std::vector<PeerLinks> find_peer_links(const std::vector<SurveyedMember>& members) {
  const std::vector<PeerConnection> connections = connections_among(members);
  // Beside other connections, one to a client port only forwards requests.
  const auto is_to_client_port = [&](const PeerConnection& one) {
    return one.destination.second == members[one.to].client.port;
  };
  const bool use_client_port = !connections.empty() && std::ranges::all_of(connections, is_to_client_port);
  std::vector<PeerLinks> links;
  links.reserve(members.size());
  for (const SurveyedMember& member : members) links.push_back({.ports = peer_ports_of(member, use_client_port)});

  // The best evidence comes first.
  const auto add_address = [&](std::size_t member, const std::string& host) {
    if (!is_outward_address(host)) return;
    if (links[member].address.empty()) links[member].address = host;
    links[member].addresses.insert(host);
  };
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (const Endpoint& listed : members[member].listed) add_address(member, listed.host);
  }
  const auto is_of_peers = [&](const PeerConnection& one) {
    return links[one.to].ports.contains(one.destination.second);
  };
  for (const PeerConnection& one : connections) {
    if (is_of_peers(one)) add_address(one.to, one.destination.first);
  }
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (const auto& [host, port] : outward_sockets(members[member])) {
      if (links[member].ports.contains(port)) add_address(member, host);
    }
    for (const PeerConnection& one : connections) {
      if (one.from == member && is_of_peers(one)) add_address(member, one.source);
    }
    for (const std::string& address : addresses_of_name(members[member], links[member].ports, members))
      add_address(member, address);
    if (links[member].address.empty())
      links[member].addresses.insert(links[member].address = members[member].client.host);
  }
  return links;
}

}  // namespace faultline::live::remote
