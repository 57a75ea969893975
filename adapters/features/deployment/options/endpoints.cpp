// --endpoints: the placement of a cluster that is already running, and what the run does to it.
#include <fmt/format.h>

#include <charconv>

#include "access.hpp"
#include "adapters/features/campaign/commands/strikes.hpp"
#include "adapters/features/deployment/running_targets.hpp"
#include "adapters/options/shipped.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/run/schedule_file.hpp"
#include "deployment_options.hpp"

namespace faultline::cli {
namespace {

Result<std::unique_ptr<live::Target>> reach_running(const runner::RunConfig& config, const live::TargetOptions& run) {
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

// Bad input: the URLs, the certificates or the options about members do not fit the system.
Result<void> check_cluster(const Request& asked, const TestedSystem& system, const live::EndpointsOptions& access) {
  if (asked.nodes.is_chosen() && asked.nodes() != access.urls.size())
    return Error::bad_input("--nodes has no effect with --endpoints", "name each node there, or add --cluster");
  if (!system.description) {
    if (system.row->facts.name == "etcd" && asked.command.is_given() && asked.repair() && !asked.cluster())
      return Error::bad_input("--repair requires --cluster, which finds the repaired member", "add that");
    const auto usable = reach(*system.row, access);
    return usable ? Result<void>() : usable.error();
  }
  const auto& status = system.description->node.status;
  for (const Option& option : OptionList{asked.cluster, asked.expect_voters}) {
    if (option.is_chosen() && (!status || status->members.empty()))
      return Error::bad_input(
          fmt::format("--{} needs the list of members", option.name()),
          fmt::format("add `id`, `members` and `voters` to [node] status in {}", system.description->file.string()));
  }
  return systems::check_access(*system.description, access);
}

// The cluster has other clients.
Result<Request> defaults_at_endpoints(const Request& asked, bool has_faults) {
  using namespace std::chrono_literals;
  constexpr double least_operations = 20;
  Request defaults;
  defaults.rate.set("50/s");
  if (asked.command.is_given() || has_faults) defaults.time_limit.set(has_faults ? "2m" : "1h");
  if (!asked.max_outage.is_given()) return defaults;
  const Duration limit = asked.max_outage();
  if (are_held(find_workload(asked.workload()).value().objects) || asked.silence.maybe() > Duration())
    return Error::bad_input("--max-outage cannot be used with locks, leases or --silence", "use the workload register");
  if (limit < 500ms)
    return Error::bad_input("--max-outage must be at least 500ms", "see the latencies on the page for less");
  const double least_rate = least_operations / std::chrono::duration<double>(limit).count();
  if (asked.rate.is_given() && asked.rate() < least_rate)
    return Error::bad_input(
        fmt::format("--rate {} is too low to measure an outage of {}", asked.rate.text(), to_text(limit)),
        fmt::format("use at least {}/s", std::ceil(least_rate)));
  // A write that is lost with its leader waits for its timeout. Unless new clients take over, that would count as an outage.
  defaults.operation_timeout.set(std::clamp<Duration>(limit / 2, 1s, 5s));
  defaults.replace_after.set(first_of(asked.operation_timeout, defaults.operation_timeout)() / 4);
  return defaults;
}

Result<live::remote::Via> read_via(const Request& asked) {
  live::remote::Via via{.runtime = asked.via()};
  if (asked.inventory.is_given())
    return Error::bad_input("--inventory cannot be used with --via", "remove one of them");
  const bool has_pods = via.runtime == "kubectl";
  std::string port;
  std::map<std::string, std::string*> parameters{{"image", &via.image}};
  if (has_pods)
    parameters.insert(
        {{"context", &via.context}, {"namespace", &via.name_space}, {"container", &via.container}, {"port", &port}});
  for (const std::string& pair : asked.with()) {
    const std::string name = pair.substr(0, pair.find('='));
    if (name == pair || !parameters.contains(name))
      return Error::bad_input(
          fmt::format("--with {}: expected NAME=VALUE for a parameter of --via {}", escape_controls(name), via.runtime),
          has_pods ? "it has context, namespace, image, container and port" : "it has only image");
    *parameters[name] = pair.substr(name.size() + 1);
  }
  const char* const end = port.data() + port.size();
  if (!port.empty() && (std::from_chars(port.data(), end, via.port).ptr != end || via.port == 0))
    return Error::bad_input("--with port: expected a number from 1 to 65535", "give the client port within the pod");
  if (has_pods && (via.context.empty() || via.name_space.empty()))
    return Error::bad_input("--via kubectl never uses the current context or namespace",
                            "add --with context=NAME,namespace=NAME");
  return via;
}

// One way to disturb the cluster, with the options that belong to it.
struct Disturbance {
  runner::DeploymentConfig plan = {};
  OptionList options = {};
};

Result<Disturbance> by_faults(const Request& asked, const TestedSystem& system, Progress& console) {
  for (const Option& option : OptionList{asked.command, asked.actions_file}) {
    if (option.is_given())
      return Error::bad_input(fmt::format("--{} cannot be used with faults on a running cluster", option.name()),
                              "remove one of them");
  }
  if (system.row->facts.is_one_server)
    return Error::bad_input(fmt::format("faults cannot be injected into a running {}", system.row->facts.name),
                            "remove them, or use --actions-file");
  const std::string target = system.target.is_given() ? system.target() : "etcd";
  live::remote::RemoteOptions hosts{.target = system.description ? system.name : target,
                                    .note = [&console](const std::string& text) { console.note(text); }};
  OptionList options{asked.fails_over_within};
  if (asked.via.is_given()) {
    auto via = read_via(asked);
    if (!via) return via.error();
    hosts.via = std::move(via).value();
    options.insert(options.end(), {asked.via, asked.with});
  } else if (asked.inventory.is_given()) {
    auto inventory = live::remote::read_inventory(asked.inventory());
    if (!inventory) return inventory.error();
    hosts.inventory = std::move(inventory).value();
    options.push_back(asked.inventory.with(std::filesystem::absolute(asked.inventory())));
  }
  return Disturbance{{.hosts = hosts}, options};
}

Result<Disturbance> by_command(const Request& asked) {
  if (asked.actions_file.is_given())
    return Error::bad_input("a command cannot be used with --actions-file", "make it an action of that file");
  if (asked.command().contains("****"))
    return Error::bad_input("the recorded command has a masked secret", "give it again after --");
  return Disturbance{{.command = asked.command(), .is_repair = asked.repair()}, {asked.command, asked.repair}};
}

Result<Disturbance> by_actions(const Request& asked) {
  const std::filesystem::path file = actions_file_named(asked.actions_file());
  const auto text = read_file(file);
  if (!text) return Error::bad_input("--actions-file " + text.error().message, "name a file, kubectl or systemctl");
  const auto actions = runner::parse_actions_file(file, text.value(), asked.actions(), asked.with());
  if (!actions) return actions.error();
  const auto stored = file == asked.actions_file() ? asked.actions_file.with(absolute(file)) : asked.actions_file;
  return Disturbance{{.actions = actions.value()}, {stored, asked.actions, asked.with}};
}

}  // namespace

Result<PlacedNodes> place_at_endpoints(const Request& asked, const TestedSystem& system, const Schedule* schedule,
                                       Progress& console) {
  const bool has_faults = schedule == nullptr ? names_faults_in_place(asked) : !runner::packages_of(*schedule).empty();
  if (asked.quiet_for.is_given() && asked.quiet_for() < std::chrono::seconds(2))
    return Error::bad_input("--quiet-for must be at least 2s", "raise it: the members are sampled once a second");
  const auto disturbance = has_faults                      ? by_faults(asked, system, console)
                           : asked.command.is_given()      ? by_command(asked)
                           : asked.actions_file.is_given() ? by_actions(asked)
                                                           : Disturbance();
  const auto defaults = disturbance ? defaults_at_endpoints(asked, has_faults) : disturbance.error();
  const auto access = defaults ? resolve_access(asked, system.row->facts) : defaults.error();
  if (!access) return access.error();
  if (auto fitting = check_cluster(asked, system, access.value().endpoints); !fitting) return fitting.error();

  const auto deployment = std::make_shared<runner::Deployment>();
  runner::DeploymentConfig& plan = deployment->plan = disturbance.value().plan;
  plan.quiet_for = asked.quiet_for.maybe();
  plan.expected_voters = asked.expect_voters.maybe();
  plan.allows_quorum_loss = asked.allow_quorum_loss();
  deployment->is_dry_run = asked.dry_run();
  PlacedNodes placed = running_cluster();
  if (system.description) placed.count = asked.endpoints().size();
  placed.defaults = defaults.value();
  placed.access = access.value().endpoints;
  placed.make_target = reach_running;
  if (has_faults) placed.injected_by = runner::InjectedBy::part;
  placed.runs_commands = plan.runs_commands();
  placed.is_private = has_faults;
  placed.extension = deployment;
  OptionList& options = placed.options = disturbance.value().options;
  options.insert(options.end(), access.value().options.begin(), access.value().options.end());
  options.insert(options.end(), {asked.endpoints, asked.max_outage, asked.yes.cleared()});
  if (plan.acts()) options.insert(options.end(), {asked.quiet_for, asked.allow_quorum_loss, asked.dry_run});
  if (system.description || system.row->facts.name == "etcd")
    options.insert(options.end(), {asked.cluster, asked.expect_voters});
  return placed;
}

}  // namespace faultline::cli
