// The options for what is done to a running cluster, and the user's consent to that.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/configure/stages.hpp"
#include "adapters/features/deployment/run/deployment_config.hpp"

namespace faultline::cli {

// REQUIRES: --endpoints is given.
Result<PlacedNodes> place_at_endpoints(const Request& asked, const TestedSystem& system, const Schedule* schedule,
                                       Progress& console);

// What the command, the actions or the faults would do. It contacts nothing. REQUIRES: deployment_of(config).acts().
std::string deployment_plan(const runner::RunConfig& config);

// The same, and for faults also the members as they are found on their hosts.
Result<std::string> surveyed_plan(const runner::RunConfig& config);
// Consent to actions and faults is remembered for the same plan. A command needs it each time, so that no replay repeats an upgrade.
Result<void> agree_to_deployment(const runner::RunConfig& config, bool says_yes, Console& console);

// `faultline doctor`, with --endpoints, --inventory and all of --heal.
int doctor_of_deployments(const Request& asked, Console& console);

}  // namespace faultline::cli
