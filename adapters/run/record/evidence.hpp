// Completes the list of what a live run set out to test (goals.hpp) from its history, and decides what is required. Pure.
//
// The goals that the input already has stay, unless they are derived again.
#pragma once

#include <faultline/report.hpp>

#include "run_config.hpp"

namespace faultline::runner {

// The faults, and the counters from the logs. REQUIRES: the input has its history and its `run`.
void add_fault_evidence(const RunConfig& config, ReportInput& input);
// REQUIRES: the input has its verdict.
void add_operation_evidence(const RunConfig& config, ReportInput& input);
// Maelstrom's nodes may rely on a network that loses nothing unasked. If the router has dropped messages, this replaces
// the findings about missing data by the verdict unknown. Returns whether it replaced the verdict. REQUIRES: there is one.
bool withdraw_losses_of_router(ReportInput& input);

}  // namespace faultline::runner
