// From the settings of `run` to a RunConfig. The features take part through their FeatureHooks.
#pragma once

#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"
#include "console.hpp"

namespace faultline::cli {

// Reads the files that the options name, and fills in the defaults that depend on them. `schedule`: the faults of the run; null:
// they are drawn. The console outlives the configuration. REQUIRES: a seed is given.
Result<runner::RunConfig> configure_run(Settings given, const Schedule* schedule, Console& console);
// What the run.toml of an earlier run says by itself: enough to check its history again, not to repeat it.
runner::RunConfig recorded_config(const Settings& settings);
// Refuses a key of --set that would change nothing. Keys that a sampled choice of faults has left without their group,
// and those of a run that is repeated by its schedule, are dropped.
Result<void> settle_fault_keys(Settings& settings, const std::vector<std::string>& groups, bool has_schedule,
                               bool are_groups_sampled);
// For a run whose faults have become a schedule, which stands for those keys.
void drop_fault_keys(Settings& settings);
// Whether the online check can end the run at its first finding.
bool can_check_online(const Settings& run);
// The names of the nodes, before anything is settled; empty: not known yet.
Nodes known_nodes(Settings settings);
// The file that --schedule names: in the working directory, or else beside the description.
std::filesystem::path schedule_path(const Settings& settings);

}  // namespace faultline::cli
