// What a target cannot take is refused, never skipped: what it never takes before anything starts, and what this place does not allow once
// its nodes run.
#pragma once

#include <faultline/live/target.hpp>

#include <string>
#include <vector>

#include "adapters/platform/progress.hpp"
#include "run_config.hpp"

namespace faultline::runner {

// Bad input: a package, a decision or an event of the schedule. Starts nothing.
Result<void> refuse_impossible(const RunConfig& config);

// A sampled fault is only noted. REQUIRES: the target is set up.
Result<void> refuse_unavailable(live::Target& target, const RunConfig& config, Progress& console);
// An error if the run has power losses, and the disk supervisor has missed writes that they would have to undo.
// REQUIRES: the target is set up.
Result<void> sees_all_writes(live::Target& target, const FaultConfig& faults);
// As far as that is known before the nodes are started. REQUIRES: the group exists, and `config` has no schedule.
bool takes_every_fault_of(RunConfig config, const std::string& group);

}  // namespace faultline::runner
