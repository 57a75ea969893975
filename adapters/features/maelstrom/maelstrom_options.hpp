// The defaults and the limits of `--target maelstrom`.
#pragma once

#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

bool tests_maelstrom_nodes(const Settings& settings);
// Sets the target's defaults. Bad input: an option that it cannot take, or one of its own with another target.
Result<void> settle_maelstrom(Settings& settings);
// Does nothing for another target, or with settings that settle_maelstrom() refuses.
void add_maelstrom_options(const Settings& settings, runner::RunConfig& config);

}  // namespace faultline::cli
