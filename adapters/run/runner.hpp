// The runner: one live run, from its RunConfig to its RunOutcome and its directory. It prints nothing but progress.
//
// Order of safety: the run directory and seed are announced before anything starts; the history is on disk as it happens;
// a report that says "not checked yet" is written before the checker starts. Whatever goes wrong afterwards, those stay.
// Main thread only.
#pragma once

#include "live_run.hpp"
#include "record/conclude.hpp"
#include "run_plan.hpp"

namespace faultline::runner {

// Checks the configuration and builds what the run needs on this machine. It starts no node, and touches no other host.
Result<RunPlan> prepare_run(const RunConfig& config, Progress& console);

// Called if the run has optional faults that its hosts lack, with all those that they lack. The run is then given up.
using OnMissingFaults = std::function<void(const std::vector<TestGoal>&)>;

// An error if the run could not begin. What breaks it later is the harness error of its outcome.
// A run that is given up is an error too, and leaves no directory.
Result<FinishedRun> execute_run(const RunConfig& config, const RunPlan& plan, Progress& console,
                                const OnUnseenWrites& on_unseen_writes = {},
                                const OnMissingFaults& on_missing_faults = {});

}  // namespace faultline::runner
