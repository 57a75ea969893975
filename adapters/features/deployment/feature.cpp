#include "feature.hpp"

#include <faultline/formats.hpp>

#include "adapters/cli/run/feature_hooks.hpp"
#include "adapters/cli/targets/targets.hpp"
#include "adapters/features/campaign/commands/deployment_port.hpp"
#include "options/access.hpp"
#include "options/deployment_options.hpp"
#include "options/inventory.hpp"
#include "run/commands/action_guard.hpp"
#include "run/faults/host_survey.hpp"
#include "running_targets.hpp"

namespace faultline::cli {
namespace {

using runner::Deployment;
using runner::RunConfig;

// Daemons that faultline starts by itself have neither.
Result<void> check_tls_and_user(const Settings& settings, const live::TargetRow& row) {
  live::EndpointsOptions access = endpoints_options(settings, row.facts);
  if (!access.certificates.are_named() && access.user.empty()) return {};
  auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory || inventory.value().targets[settings.text("target")].start.empty())
    return Error::bad_input("certificates and users apply only to a daemon that your own command starts",
                            "add `start` to the inventory, or remove them");
  access.urls = {"node:1"};
  const auto usable = reach(row, std::move(access));  // reads the files, and asks nobody
  return usable ? Result<void>() : usable.error();
}

// A cluster with other clients.
Result<void> settle_endpoints(Settings& settings, const live::TargetRow& row, const Described* described) {
  if (!settings.given("rate")) settings.set("rate", "50/s");
  if (described != nullptr) return systems::check_access(described->system, endpoints_options(settings, row.facts));
  const auto usable = reach(row, endpoints_options(settings, row.facts));
  return usable ? Result<void>() : usable.error();
}

Result<std::unique_ptr<live::Target>> reach_running(const RunConfig& config, const live::TargetOptions& run) {
  live::EndpointsOptions options = config.system.access;
  options.reads = config.system.reads;
  options.objects = config.workload.objects;
  options.operation_timeout = config.operation_timeout;
  if (const auto& description = config.system.description) {
    return systems::reach_target(*description,
                                 {options, run.run_directory, config.concurrency, [] { return interrupts() > 0; }},
                                 config.workload);
  }
  auto reached = reach(*config.system.row, std::move(options));
  if (!reached) return reached.error();
  return std::unique_ptr<live::Target>(std::move(reached).value());
}

runner::Placement placement_on(const live::remote::RemoteOptions& hosts) {
  runner::Placement placement{
      .name = "--inventory", .is_this_machine = false, .has_own_network = true, .exists_once = true};
  for (const auto& node : hosts.inventory.nodes) placement.nodes.push_back(node.name);
  placement.make_machines = [hosts](const live::TargetOptions& run) {
    live::remote::RemoteOptions options = hosts;
    options.on_reached = run.on_reached;
    return live::remote::make_machines(std::move(options));
  };
  return placement;
}

void add_access(const Settings& settings, runner::SystemConfig& system) {
  live::EndpointsOptions access = endpoints_options(settings, reached_as(*system.row).facts);
  access.follows_members = settings.flag("cluster");
  access.is_repair = settings.flag("repair");
  access.skips_hashkv = system.access.skips_hashkv;
  access.protocol = system.access.protocol;
  system.access = std::move(access);
}

struct DeploymentHooks final : FeatureHooks, DeploymentPort {
  Result<void> settle_options(RunRequest& request) const override {
    Settings& settings = request.settings;
    choose_target_of_inventory(settings);
    auto plan = settle_deployment(settings, request.schedule, request.console);
    if (!plan) return plan.error();
    const auto deployment = std::make_shared<Deployment>();
    deployment->plan = std::move(plan).value();
    deployment->is_dry_run = settings.flag("dry-run");
    // With an actions file, --actions does not mean those of a description. configure() puts it back.
    if (settings.given("actions-file")) deployment->chosen_actions = settings.text("actions");
    if (!deployment->chosen_actions.empty()) settings.unset("actions");
    request.extensions.push_back(deployment);
    return {};
  }

  Result<void> settle_target(Settings& settings, const Described* described) const override {
    const live::TargetRow& row = reached_as(target_row(settings));
    if (auto settled = settle_inventory(settings); !settled) return settled;
    if (auto settled = settle_access(settings, row.facts); !settled) return settled;
    return settings.given("endpoints") ? settle_endpoints(settings, row, described) : check_tls_and_user(settings, row);
  }

  void read_options(const Settings& settings, RunConfig& config) const override {
    config.heal_node = live::remote::heal_node;
    if (!settings.given("endpoints")) return;
    config.system.placement = {.name = "--endpoints",
                               .is_this_machine = false,
                               .is_supervised = false,
                               .has_own_network = true,
                               .exists_once = true};
    config.system.make_target = reach_running;
    config.faults.injected_by = runner::InjectedBy::outsider;
  }

  Result<void> configure(RunRequest& request, RunConfig& config) const override {
    Settings& settings = request.settings;
    runner::SystemConfig& system = config.system;
    Deployment& deployment = *config.find<Deployment>();
    if (!deployment.chosen_actions.empty()) settings.set("actions", deployment.chosen_actions);
    if (auto listed = system.description ? check_member_list(settings, *system.description) : Result<void>(); !listed)
      return listed;
    add_access(settings, system);
    system.outage_limit = settings.optional_duration("max-outage");
    if (deployment.plan.hosts) config.faults.injected_by = runner::InjectedBy::part;
    if (settings.given("inventory") && !settings.given("endpoints")) {
      auto remote = remote_in(settings, system, request.console);
      if (!remote) return remote.error();
      system.placement = placement_on(deployment.remote.emplace(std::move(remote).value()));
    }
    config.is_private = deployment.remote || deployment.plan.hosts;
    return {};
  }

  Result<bool> confirm(const RunConfig& config, bool says_yes, Console& console) const override {
    if (!config.find<Deployment>()->is_dry_run) {
      auto agreed = agree_to_deployment(config, says_yes, console);
      if (agreed) agreed = agree_to_inventory(config, says_yes, console);
      return agreed ? Result<bool>(true) : agreed.error();
    }
    const auto plan = surveyed_plan(config);
    if (!plan) return plan.error();
    console.result((console.json() ? to_json(Value::map({{"schema", 1}, {"plan", plan.value()}})) : plan.value()) +
                   "\n");
    return false;
  }

  [[nodiscard]] std::string plan(const RunConfig& config) const override {
    return deployment_of(config).acts() ? deployment_plan(config) : "";
  }

  [[nodiscard]] std::string hashed_actions(const RunConfig& config) const override {
    return deployment_of(config).actions.plan();
  }

  [[nodiscard]] Result<void> try_logins(const std::vector<RunConfig>& configs) const override {
    std::set<std::vector<std::string>> clusters;
    for (const RunConfig& config : configs) {
      if (!deployment_of(config).hosts || !clusters.insert(config.system.access.urls).second) continue;
      if (auto reached = runner::try_hosts(config); !reached) return reached;
    }
    return try_remote_nodes(configs);
  }
};

}  // namespace

Feature deployment_feature() {
  return {.name = "deployment",
          .commands = {{"doctor", doctor_of_deployments}, {"uninstall", uninstall_command}},
          .hooks = std::make_shared<DeploymentHooks>(),
          .start = runner::run_as_action_guard};
}

}  // namespace faultline::cli
