// What a live run asks of the cluster before its workload, and after it. Main thread only.
#pragma once

#include <faultline/live/live_world.hpp>

#include "live_run.hpp"

namespace faultline::runner {

// A world whose clock starts now. `workers` clients are opened beforehand.
Result<std::unique_ptr<live::LiveWorld>> open_world(const LiveRun& run, std::shared_ptr<live::EventBoard> events,
                                                    std::size_t workers);

// Finds what the cluster serves without faults, which it must serve again after them, and completes `run.recovery`.
Result<void> probe_before_faults(LiveRun& run);

// Compares the replicas, runs the user's checks, and looks for what is stuck. The target records what it finds.
Result<void> examine_nodes(LiveRun& run, const History& history);

}  // namespace faultline::runner
