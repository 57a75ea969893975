// The options of a run with --preset: what its seed samples, and which faults it may choose from.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"
#include "nemesis/suite/episodes/experience.hpp"

namespace faultline::cli {

// Of --experience; empty without it.
Result<composed::Experience> experience_in(const Settings& settings);

// Whether the online check can end the run at its first finding.
bool can_check_online(const Settings& run);

// Samples the description's parameters, the number of nodes and the load, as far as the user has not given them.
Result<void> sample_settings(Settings& settings);

// The groups of a preset that the system can take and promises to survive, by whether this machine can inject them.
struct PresetGroups {
  std::vector<std::string> possible;
  std::vector<TestGoal> missing = {};
};
PresetGroups groups_of_preset(const Settings& settings, const runner::RunConfig& config);

// Gives `config` its schedule, and `settings` the options that repeat it without the preset.
Result<void> sample_faults(Settings& settings, runner::RunConfig& config, const PresetGroups& groups, Console& console);

}  // namespace faultline::cli
