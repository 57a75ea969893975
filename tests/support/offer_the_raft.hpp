// What main() of the program does, for tests of its verbs.
#pragma once

#include <faultline/raft/sim/simulation.hpp>

#include "adapters/features/simulator/commands/targets.hpp"

inline const bool the_raft_is_offered = (faultline::cli::offer_simulated({faultline::raft::sim::target()}), true);
