// The feature `simulator`. It simulates the Raft, and the classical protocols.
#pragma once

#include <faultline/raft/sim/simulation.hpp>

#include "adapters/features/simulator/protocols/protocols.hpp"
#include "commands/sim_commands.hpp"
#include "commands/targets.hpp"

namespace faultline::cli {

inline std::vector<sim::Target> simulated_targets() {
  std::vector<sim::Target> all = protocols::all();
  all.insert(all.begin(), raft::sim::target());
  return all;
}

inline Feature simulator_feature() {
  const auto offer_targets = [](int /*argc*/, char** /*argv*/) {
    offer_simulated(simulated_targets());
    return std::optional<int>();
  };
  return {.name = "simulator", .commands = {{"sim", sim_command}}, .start = offer_targets};
}

}  // namespace faultline::cli
