// The probe of a partition between network namespaces: datagrams that must not arrive. Also what all back ends report
// when a partition does not hold.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <faultline/result.hpp>

namespace faultline::live {

// Faultline's own datagrams between nodes have this time to live, so that they are not read as the nodes' messages.
inline constexpr int probe_time_to_live = 77;
void mark_as_probe(int socket);

struct ProbedNode {
  std::string name;
  std::string name_space;              // a path
  std::vector<std::string> addresses;  // of both families
};

struct CutProbe {
  std::int64_t pairs = 0;            // over which a datagram was sent; a node that is down has no address to send from
  std::int64_t datagrams = 0;        // that were sent
  std::vector<std::string> crossed;  // "n1->n2 (fd00::2)"
};

// Sends one datagram from each address of a pair's first node to each address of the same family of its second node.
Result<CutProbe> probe_pairs(const std::vector<ProbedNode>& nodes,
                             const std::set<std::pair<std::size_t, std::size_t>>& pairs);

Error partition_leaks(const std::vector<std::string>& crossed);
// These are for Network::find_bypass(). `links`: "n1->n2".
std::string partition_unfelt(const std::vector<std::string>& links);
std::string partition_unconfirmed(const std::string& node, const std::string& reason);

}  // namespace faultline::live
