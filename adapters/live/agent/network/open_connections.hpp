// The established TCP connections of this network namespace, and when each last received data.
//
// A partition has been felt only if those between the peers have fallen silent. A dropped packet does not show that, because
// another firewall rule may let their packets pass before ours sees them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <faultline/time.hpp>

namespace faultline::live::agent {

struct OpenConnection {
  std::string remote_host;  // An IPv4 address that is mapped into IPv6 is written as IPv4.
  std::uint16_t local_port = 0, remote_port = 0;
  Duration silent_for{};
};

// Empty if the kernel has no sock_diag for TCP.
std::vector<OpenConnection> open_connections();

}  // namespace faultline::live::agent
