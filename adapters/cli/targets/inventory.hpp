// --inventory: the question before the first run on remote nodes.
#pragma once

#include "adapters/runner/run_config.hpp"
#include "console.hpp"

namespace faultline::cli {

// Shows what will be touched. Bad input: it is the first run of this plan, and nobody has agreed.
Result<void> agree_to_inventory(const runner::RunConfig& config, bool says_yes, Console& console);

}  // namespace faultline::cli
