// TCP ports of IPv4 and IPv6, in the network namespace of the calling thread. Hosts are numeric.
#pragma once

#include <netinet/in.h>
#include <sys/types.h>
#include <string>
#include <vector>

#include <faultline/live/network.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::live {

// REQUIRES: the host is of IPv4.
sockaddr_in socket_address(const std::string& host, std::uint16_t port);
// None, with errno set, if no server could listen there.
Descriptor listen_at(const Endpoint& endpoint);
// A socket that does not block. None, with errno set, if no connection is accepted within the limit.
Descriptor connect_to(const Endpoint& endpoint, Duration limit);
// The port of this end of the socket.
std::uint16_t local_port_of(const Descriptor& socket);
// 0 if a connection is accepted within the limit, else the errno.
int knock(const Endpoint& endpoint, Duration limit);
// Whether the process listens there, or on that port of all addresses.
bool holds_port(pid_t pid, const Endpoint& endpoint);
// "process 4711 (nginx)"
std::string process_text(pid_t pid);

}  // namespace faultline::live
