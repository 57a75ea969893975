// How the nodes of a run with `takes-over` learn, without the harness, that none of them has a copy any more.
//
// Each node whose data is blocked listens on its peer port, which is free then and open in the firewall, and
// exchanges a greeting with each other node. A node never returns to its copy, so old news stays true.
#pragma once

#include <functional>
#include <map>

#include <faultline/live/network.hpp>

namespace faultline::live::agent {

struct PeerBarrier {
  std::string run_id;
  NodeName node;
  std::map<NodeName, Endpoint> peer_ports;  // of all nodes, including this one
};

// Returns whether all other nodes have reached the barrier. It gives up once `may_wait` is false.
bool await_peers(const PeerBarrier& barrier, const std::function<bool()>& may_wait);

}  // namespace faultline::live::agent
