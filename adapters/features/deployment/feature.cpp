#include "feature.hpp"

#include <faultline/formats.hpp>

#include "adapters/configure/supplies.hpp"
#include "options/deployment_options.hpp"
#include "options/inventory.hpp"
#include "run/commands/action_guard.hpp"
#include "run/faults/host_survey.hpp"

namespace faultline::cli {
namespace {

using runner::RunConfig;

Result<PlacedNodes> place_elsewhere(const Request& asked, const TestedSystem& system, const Schedule* schedule,
                                    Progress& console) {
  return asked.endpoints.is_given() ? place_at_endpoints(asked, system, schedule, console)
                                    : place_on_hosts(asked, system, console);
}

Result<bool> ask_for_consent(const RunConfig& config, bool says_yes, Console& console) {
  if (const auto* deployment = config.find<runner::Deployment>(); deployment == nullptr || !deployment->is_dry_run) {
    auto agreed = agree_to_deployment(config, says_yes, console);
    if (agreed) agreed = agree_to_inventory(config, says_yes, console);
    return agreed ? Result<bool>(true) : agreed.error();
  }
  const auto plan = surveyed_plan(config);
  if (!plan) return plan.error();
  console.result((console.json() ? to_json(Value::map({{"schema", 1}, {"plan", plan.value()}})) : plan.value()) + "\n");
  return false;
}

Result<void> try_all_logins(const std::vector<RunConfig>& configs) {
  std::set<std::vector<std::string>> clusters;
  for (const RunConfig& config : configs) {
    if (!deployment_of(config).hosts || !clusters.insert(config.system.access.urls).second) continue;
    if (auto reached = runner::try_hosts(config); !reached) return reached;
  }
  return try_remote_nodes(configs);
}

}  // namespace

Feature deployment_feature() {
  const Consent consent{
      .plan = [](const RunConfig& config) { return deployment_of(config).acts() ? deployment_plan(config) : ""; },
      .hashed_actions = [](const RunConfig& config) { return deployment_of(config).actions.plan(); },
      .ask = ask_for_consent,
      .try_logins = try_all_logins};
  const Supplies supplies{.target_of_inventory = target_of_inventory,
                          .place = place_elsewhere,
                          .consent = consent,
                          .extension = std::make_shared<runner::DeploymentParts>(),
                          .heal_node = live::remote::heal_node};
  return {.name = "deployment",
          .commands = {{"doctor", doctor_of_deployments}, {"uninstall", uninstall_command}},
          .supplies = std::make_shared<Supplies>(supplies),
          .start = runner::run_as_action_guard};
}

}  // namespace faultline::cli
