// The clock skew of a run whose faults nobody has named. It is only what a correct system must survive.
#pragma once

#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// Limits the group `clock`, or takes it out. Both the configuration and the settings for run.toml get the choice.
// REQUIRES: the run has no schedule, no preset and no --nemesis.
void settle_default_skew(Settings& settings, runner::RunConfig& config);

}  // namespace faultline::cli
