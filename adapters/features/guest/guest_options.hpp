// --deterministic: what the guest gets of a run.
#pragma once

#include "adapters/configure/stages.hpp"
#include "guest.hpp"

namespace faultline::cli {

// Draws the faults in advance, so that the guest always performs a schedule, and records the guest's PATH.
Result<ChosenFaults> faults_of_guest(const Request& asked, const Request& stored, const runner::RunConfig& config);
// The same run with its files at paths that do not depend on this machine.
deterministic::GuestRun guest_run_of(Request asked, const runner::RunConfig& config);

}  // namespace faultline::cli
