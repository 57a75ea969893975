// Carries the options of a run of raftd from the live world to the simulator, and back. An option that the user has
// chosen may be what causes the bug, so it is carried over or refused, and never dropped. Pure.
#pragma once

#include <faultline/sim/run.hpp>

#include "adapters/options/request.hpp"

namespace faultline::cli {

// What a live run does not decide, such as delays and latencies, is sampled from its seed.
Result<sim::SimRun> simulated_run_for(const Request& live, Schedule schedule);

// REQUIRES: nothing of the run is left to sample.
Result<Request> live_request_for(const sim::SimRun& run);

}  // namespace faultline::cli
