// What the agent sees of a member of a running cluster.
#pragma once

#include <set>

#include <nlohmann/json.hpp>

namespace faultline::live::agent {

struct MemberSurvey {
  using Socket = std::pair<std::string, std::uint16_t>;

  int pid = 0;
  std::string program;
  std::string unit;                 // empty unless a systemd service runs it
  std::set<std::string> addresses;  // of the host
  std::set<Socket> tcp, udp;        // where it listens
  // Its TCP connections to others, each with the address that it leaves from.
  std::set<std::pair<std::string, Socket>> outgoing;
  std::vector<std::string> bound_units;  // systemd would stop them if it died
  bool has_control_plane = false;        // A Kubernetes API server runs on the host.
  std::string container;                 // empty unless the host's runtime has it in one
  std::string second_supervisor;         // a unit that would restart that container, as its restart policy does
  std::string clock_error;               // why its clocks cannot be skewed without a risk to it
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(MemberSurvey, pid, program, unit, addresses, tcp, udp, outgoing, bound_units,
                                   has_control_plane, container, second_supervisor, clock_error)

}  // namespace faultline::live::agent
