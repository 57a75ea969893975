// Why a cluster whose nodes have started serves no client. Call these from a thread in the client network.
#pragma once

#include <faultline/live/local_cluster.hpp>

#include "clients/clients.hpp"

namespace faultline::systems {

// Returns an error if no node listens where the description sends its peers. Some systems listen only on their leader.
std::optional<Error> closed_peer_ports(const Clients& clients);
// Looks at exits and fatal lines first, and then at the peer ports. Both arguments outlive the result.
StartFailure start_failure_of(live::LocalCluster& cluster, const Clients& clients);

}  // namespace faultline::systems
