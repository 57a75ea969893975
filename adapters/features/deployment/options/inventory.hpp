// --inventory: the question before the first run on remote nodes.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// FAULTLINE_YES=1
bool has_yes_variable();
// Whether there is a terminal to ask on.
bool can_ask();
// Prints the plan. Without a terminal the answer is no.
bool asks_and_agrees(const std::string& plan, std::string_view question, Console& console);

// Shows what will be touched. Bad input: it is the first run of this plan, and nobody has agreed.
Result<void> agree_to_inventory(const runner::RunConfig& config, bool says_yes, Console& console);

}  // namespace faultline::cli
