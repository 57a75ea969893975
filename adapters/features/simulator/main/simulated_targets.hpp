// What `faultline sim` simulates: the Raft, and the classical protocols.
#pragma once

#include <faultline/raft/sim/simulation.hpp>

#include "adapters/features/simulator/protocols/protocols.hpp"

namespace faultline::cli {

inline std::vector<sim::Target> simulated_targets() {
  std::vector<sim::Target> all = protocols::all();
  all.insert(all.begin(), raft::sim::target());
  return all;
}

}  // namespace faultline::cli
