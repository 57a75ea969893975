// The options of a run with --preset: what its seed samples, and which faults it may choose from.
#pragma once

#include "adapters/app/options/settings.hpp"
#include "adapters/app/runner/run_config.hpp"
#include "console.hpp"
#include "nemesis/episodes/experience.hpp"

namespace faultline::cli {

// Of --experience; empty without it.
Result<composed::Experience> experience_in(const Settings& settings);

// Whether the online check can end the run at its first finding.
bool can_check_online(const Settings& run);

// Samples the description's parameters, the number of nodes and the load, as far as the user has not given them.
Result<void> sample_settings(Settings& settings);

// Those of the preset that this system can take on this machine, and that it promises to survive.
std::vector<std::string> possible_groups(const Settings& settings, const runner::RunConfig& config);

// Gives `config` its schedule, and `settings` the options that repeat it without the preset.
Result<void> sample_faults(Settings& settings, runner::RunConfig& config, const std::vector<std::string>& groups,
                           Console& console);

}  // namespace faultline::cli
