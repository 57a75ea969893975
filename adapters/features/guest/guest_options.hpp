// --deterministic: what the guest gets of a run.
#pragma once

#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"
#include "guest.hpp"

namespace faultline::cli {

// Draws the faults in advance, so that the guest always performs a schedule, and records the guest's PATH.
Result<void> settle_deterministic(Settings& settings, runner::RunConfig& config);
// The same run with its files at paths that do not depend on this machine.
deterministic::GuestRun guest_run_of(Settings settings, const runner::RunConfig& config);

}  // namespace faultline::cli
