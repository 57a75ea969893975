// The targets that this program simulates, and the functions of sim/run.hpp for the one that a run names.
#pragma once

#include <faultline/sim/target.hpp>

namespace faultline::cli {

// Once, before the command line is read. The first is the default. REQUIRES: there is one.
void offer_simulated(std::vector<sim::Target> targets);
// Empty: the default. Bad input: this program has no such target.
Result<const sim::Target*> simulated_target(std::string_view name);

// REQUIRES: the run's target is offered.
inline const sim::Target& target_of(const sim::SimRun& run) { return *simulated_target(run.target).value(); }
inline Result<sim::SimRun> drawn(const sim::SimRun& run) { return sim::drawn(target_of(run), run); }
inline sim::SimResult run_simulation(const sim::SimRun& run) { return sim::run_simulation(target_of(run), run); }

}  // namespace faultline::cli
