// The options of a run with --preset: what its seed samples, and which faults it may choose from.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/cli/run/feature_hooks.hpp"
#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// Samples the description's parameters, the number of nodes and the load, as far as the user has not given them.
Result<void> sample_settings(Settings& settings);

// The groups of a preset that the system can take and promises to survive, by whether this machine can inject them.
struct PresetGroups {
  std::vector<std::string> possible;
  std::vector<TestGoal> missing = {};
};
PresetGroups groups_of_preset(const Settings& settings, const runner::RunConfig& config);

// Gives `config` its schedule, and the request the options that repeat it without the preset.
Result<void> choose_faults_of_preset(RunRequest& request, runner::RunConfig& config);

}  // namespace faultline::cli
