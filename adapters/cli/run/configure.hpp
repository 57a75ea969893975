// From the settings of `run` to a RunConfig: the one place where options, description and inventory are resolved.
#pragma once

#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"
#include "console.hpp"

namespace faultline::cli {

// Reads description and inventory, and fills in the defaults that depend on them. `schedule`: the faults of the run; null:
// they are drawn. The console outlives the configuration. REQUIRES: a seed is given.
Result<runner::RunConfig> configure_run(Settings settings, const Schedule* schedule, Console& console);
// What the run.toml of an earlier run says by itself: enough to check its history again, not to repeat it.
runner::RunConfig recorded_config(const Settings& settings);
// The file that --schedule names: in the working directory, or else beside the description.
std::filesystem::path schedule_path(const Settings& settings);

}  // namespace faultline::cli
