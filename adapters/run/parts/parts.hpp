// The parts of a live run. The run outlives them.
#pragma once

#include "run_part.hpp"

namespace faultline::runner {

// Those that this run needs, in the order in which it calls them.
RunParts parts_of(LiveRun& run);

// Shows the phase, the operations and the faults on the terminal and in progress.json.
std::unique_ptr<RunPart> show_progress(LiveRun& run);
// Checks the history while it grows, and stops the run at the first finding.
std::unique_ptr<RunPart> check_online(LiveRun& run);
// Records the exits, fatal log lines and status samples of the nodes.
std::unique_ptr<RunPart> watch_nodes(LiveRun& run);
// Records each wait for the cluster to serve, and whether it kept its limit.
std::unique_ptr<RunPart> watch_service(LiveRun& run);
// Records the findings of a function of the whole history.
std::unique_ptr<RunPart> check_at_end(std::function<std::vector<SystemEvent>(const History&)> check);

}  // namespace faultline::runner
