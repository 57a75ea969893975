// The options for what is done to a running cluster, and the user's consent to that.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/features/deployment/run/deployment_config.hpp"

namespace faultline::cli {

// Refuses the options that would be ignored, and fills in the defaults that depend on the others. Afterwards the settings
// have the command without its secrets.
Result<runner::DeploymentConfig> settle_deployment(Settings& settings, const Schedule* schedule, Console& console);
// Bad input: an option needs the members, and the description does not list them.
Result<void> check_member_list(const Settings& settings, const systems::Description& system);

// What the command, the actions or the faults would do. It contacts nothing. REQUIRES: deployment_of(config).acts().
std::string deployment_plan(const runner::RunConfig& config);

// The same, and for faults also the members as they are found on their hosts.
Result<std::string> surveyed_plan(const runner::RunConfig& config);
// Consent to actions and faults is remembered for the same plan. A command needs it each time, so that no replay repeats an upgrade.
Result<void> agree_to_deployment(const runner::RunConfig& config, bool says_yes, Console& console);

// `faultline doctor`, with --endpoints, --inventory and all of --heal.
int doctor_of_deployments(const Settings& settings, Console& console);

}  // namespace faultline::cli
