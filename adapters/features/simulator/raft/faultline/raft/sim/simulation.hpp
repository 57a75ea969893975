// The in-tree Raft as a target of the simulator, and the functions of sim/run.hpp for it. Its own options stand in simulation.cpp, its
// invariants in invariants.hpp, its liveness phase in liveness.hpp.
#pragma once

#include <faultline/sim/target.hpp>

namespace faultline::raft::sim {

using faultline::sim::Detectors;
using faultline::sim::Liveness;
using faultline::sim::SimResult;
using faultline::sim::SimRun;
using faultline::sim::TraceLine;

const faultline::sim::Target& target();
// Its Target::draw.
Result<void> draw_own(SimRun& run, Drawing& drawing);

inline Result<SimRun> drawn(const SimRun& run) { return drawn(target(), run); }
inline SimResult run_simulation(const SimRun& run) { return run_simulation(target(), run); }
inline Result<SimRun> sim_run_from_value(const Value& value) { return sim_run_from_value(target(), value); }
inline Result<void> set_option(SimRun& run, std::string_view name, std::string_view text) {
  return set_option(target(), run, name, text);
}
inline Result<void> supports(const SimRun& run, const Fault& fault) { return supports(target(), run, fault); }

// The names of frames, as triggers and traces have them.
std::span<const std::string_view> frame_names();

}  // namespace faultline::raft::sim
