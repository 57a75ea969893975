// From a Request of `run` to its RunConfig. docs/internals/architecture.md follows one option along this way.
#pragma once

#include "adapters/options/request.hpp"
#include "adapters/platform/progress.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// Reads the files that the request names, and decides all that it leaves open. `schedule` takes the place of --schedule.
// Bad input: also an option that would have no effect. The console outlives the configuration.
// REQUIRES: a seed is given.
Result<runner::RunConfig> resolve(const Request& asked, Progress& console, const Schedule* schedule = nullptr);
// What the run.toml of an earlier run says by itself: enough to check its history again, not to repeat it.
runner::RunConfig recorded_config(const Request& stored);

// Whether the online check can end the run at its first finding.
bool can_check_online(const runner::RunConfig& config);

}  // namespace faultline::cli
