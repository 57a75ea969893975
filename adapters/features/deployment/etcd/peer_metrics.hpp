// Reads a member's connections to its peers from etcd's /metrics. Pure; private to adapters/etcd.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace faultline::etcd {

// Returns the hexadecimal ids of the member's active peers. A peer that it has never been connected to has no sample.
// Returns nothing if no sample is this member's: the server may lack the metric, or a load balancer has chosen another.
std::optional<std::set<std::string>> active_peers_in(std::string_view metrics, std::string_view member_id);

}  // namespace faultline::etcd
