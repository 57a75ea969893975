// --inventory: the hosts on which Faultline starts the nodes, and the question before the first run there.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/configure/stages.hpp"
#include "adapters/features/deployment/run/deployment_config.hpp"

namespace faultline::cli {

// FAULTLINE_YES=1
bool has_yes_variable();
// Whether there is a terminal to ask on.
bool can_ask();
// Prints the plan. Without a terminal the answer is no.
bool asks_and_agrees(const std::string& plan, std::string_view question, Console& console);

// Shows what will be touched. Bad input: it is the first run of this plan, and nobody has agreed.
Result<void> agree_to_inventory(const runner::RunConfig& config, bool says_yes, Console& console);

// See Supplies.
std::string target_of_inventory(const std::string& file);
Result<PlacedNodes> place_on_hosts(const Request& asked, const TestedSystem& system, Progress& console);
// Logs in to each node of these runs. It then asks the hosts, once for each inventory, whether they can inject the faults.
// Hosts that cannot be asked pass, as they may come back.
Result<void> try_remote_nodes(std::vector<runner::RunConfig> configs);

int uninstall_command(const Request& asked, Console& console);

}  // namespace faultline::cli
