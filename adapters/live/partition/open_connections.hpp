// The established TCP connections of a network namespace, and when each last received data.
//
// A partition has been felt only if those between the peers have fallen silent. A dropped packet does not show that, because
// another firewall rule may let their packets pass before ours sees them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

namespace faultline::live {

struct OpenConnection {
  std::string remote_host;  // An IPv4 address that is mapped into IPv6 is written as IPv4.
  std::uint16_t local_port = 0, remote_port = 0;
  Duration silent_for{};
};

// `name_space`: a path; empty: the calling thread's. The error: the kernel has no sock_diag for TCP.
Result<std::vector<OpenConnection>> open_connections(const std::string& name_space);

}  // namespace faultline::live
