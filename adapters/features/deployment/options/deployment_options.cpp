#include "deployment_options.hpp"

#include <charconv>

#include <fmt/format.h>

#include <faultline/live/leftovers.hpp>

#include "adapters/cli/run/features.hpp"
#include "adapters/cli/targets/targets.hpp"
#include "adapters/features/campaign/commands/strikes.hpp"
#include "adapters/features/deployment/run/commands/shell.hpp"
#include "adapters/features/deployment/run/deployment_config.hpp"
#include "adapters/features/deployment/run/faults/fault_plan.hpp"
#include "adapters/features/deployment/run/faults/host_survey.hpp"
#include "adapters/options/shipped.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/run/schedule_file.hpp"
#include "history/base/sha256.hpp"
#include "inventory.hpp"

namespace faultline::cli {
namespace {

Result<void> refuse_ignored_with_endpoints(const Settings& settings, bool has_faults) {
  const auto refuse = [](const char* name, const char* remedy) {
    return Error::bad_input(fmt::format("--{} has no effect with --endpoints", name), remedy);
  };
  if (settings.given("fails-over-within") && !has_faults) return refuse("fails-over-within", "use --max-outage");
  if (settings.given("inventory") && !has_faults)
    return Error::bad_input("--inventory cannot be used with --endpoints unless there are faults to inject",
                            "add --nemesis, or remove one of them");
  for (const char* name : {"gomaxprocs", "network", "max-clock-drift"}) {
    if (is_chosen(settings, name)) return refuse(name, "remove it");
  }
  if (is_chosen(settings, "nodes") && settings.number("nodes") != settings.list("endpoints").size())
    return refuse("nodes", "name each node there, or add --cluster");
  if (settings.given("actions") && !settings.given("actions-file")) return refuse("actions", "add --actions-file");
  if (target_row(settings).facts.name == "etcd") {
    if (!settings.flag("repair") || settings.flag("cluster")) return {};
    return Error::bad_input("--repair requires --cluster, which finds the repaired member", "add that");
  }
  if (is_chosen(settings, "skip-hashkv")) return Error::bad_input("--skip-hashkv applies only to etcd", "remove it");
  for (const char* name : {"cluster", "expect-voters"}) {
    if (is_chosen(settings, name) && !settings.is_described())
      return Error::bad_input(fmt::format("--{} applies only to etcd and described systems", name), "remove it");
  }
  return {};
}

Result<void> check_deployment_pairs(const Settings& settings, bool has_faults) {
  const std::pair<const char*, std::vector<std::string>> needs[] = {
      {"cluster", {"endpoints"}},        {"command", {"endpoints"}},
      {"actions-file", {"endpoints"}},   {"max-outage", {"endpoints"}},
      {"expect-voters", {"endpoints"}},  {"repair", {"command"}},
      {"with", {"actions-file", "via"}}, {"allow-no-effect", {"command", "actions-file", "mark"}}};
  for (const auto& [name, others] : needs) {
    if (is_chosen(settings, name) &&
        std::ranges::none_of(others, [&](const std::string& other) { return settings.given(other); }))
      return Error::bad_input(fmt::format("--{} requires --{}", name, join(others, " or --")),
                              "add that, or remove it");
  }
  if (settings.given("via") && !has_faults)
    return Error::bad_input("--via requires --endpoints and faults to inject",
                            "give both, as in --endpoints URL --nemesis partition,clock-skew");
  for (const char* name : option_names("quiet-for", "allow-quorum-loss", "dry-run")) {
    if (is_chosen(settings, name) && !has_faults && !strikes_deployment(settings))
      return Error::bad_input(
          fmt::format("--{} requires --command or --actions-file, or --endpoints with --nemesis", name),
          "add that, or remove it");
  }
  for (const char* name : option_names("command", "actions-file", "preset")) {
    if (has_faults && settings.given(name))
      return Error::bad_input(fmt::format("--{} cannot be used with faults on a running cluster", name),
                              "remove one of them");
  }
  if (settings.given("command") && settings.given("actions-file"))
    return Error::bad_input("a command cannot be used with --actions-file", "make it an action of that file");
  return settings.given("endpoints") ? refuse_ignored_with_endpoints(settings, has_faults) : Result<void>();
}

// A write that is lost with its leader waits for its timeout. Unless new clients take over, that would count as an outage.
Result<void> settle_outage_clients(Settings& settings) {
  using namespace std::chrono_literals;
  constexpr double least_operations = 20;
  const Duration limit = settings.duration("max-outage");
  if (are_held(find_workload(settings.text("workload")).value().objects) ||
      settings.optional_duration("silence") > Duration())
    return Error::bad_input("--max-outage cannot be used with locks, leases or --silence", "use the workload register");
  if (limit < 500ms)
    return Error::bad_input("--max-outage must be at least 500ms", "see the latencies on the page for less");
  const double least_rate = least_operations / std::chrono::duration<double>(limit).count();
  if (settings.given("rate") && settings.rate("rate") < least_rate)
    return Error::bad_input(
        fmt::format("--rate {} is too low to measure an outage of {}", settings.text("rate"), to_text(limit)),
        fmt::format("use at least {}/s", std::ceil(least_rate)));
  if (!settings.given("operation-timeout"))
    settings.set("operation-timeout", fmt::format("{}ms", std::clamp<Duration>(limit / 2, 1s, 5s) / 1ms));
  if (!settings.given("replace-after"))
    settings.set("replace-after", fmt::format("{}ms", settings.duration("operation-timeout") / 4 / 1ms));
  return {};
}

Result<void> settle_command(Settings& settings) {
  if (settings.text("command").contains("****"))
    return Error::bad_input("the recorded command has a masked secret", "give it again after --");
  if (!settings.given("time-limit")) settings.set("time-limit", "1h");
  return {};
}

Result<runner::ActionsFile> read_actions(Settings& settings) {
  const std::filesystem::path file = actions_file_named(settings.text("actions-file"));
  const auto text = read_file(file);
  if (!text) return Error::bad_input("--actions-file " + text.error().message, "name a file, kubectl or systemctl");
  if (file == settings.text("actions-file")) settings.set("actions-file", std::filesystem::absolute(file));
  return runner::parse_actions_file(file, text.value(), settings.list("actions"), settings.list("with"));
}

Result<live::remote::Via> read_via(const Settings& settings) {
  live::remote::Via via{.runtime = settings.text("via")};
  if (settings.given("inventory"))
    return Error::bad_input("--inventory cannot be used with --via", "remove one of them");
  const bool has_pods = via.runtime == "kubectl";
  std::string port;
  std::map<std::string, std::string*> parameters{{"image", &via.image}};
  if (has_pods)
    parameters.insert(
        {{"context", &via.context}, {"namespace", &via.name_space}, {"container", &via.container}, {"port", &port}});
  for (const std::string& pair : settings.list("with")) {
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

Result<live::remote::RemoteOptions> settle_member_hosts(Settings& settings, Console& console) {
  if (const live::TargetFacts& facts = target_row(settings).facts; facts.is_one_server)
    return Error::bad_input(fmt::format("faults cannot be injected into a running {}", facts.name),
                            "remove them, or use --actions-file");
  if (!settings.given("time-limit")) settings.set("time-limit", "2m");
  live::remote::RemoteOptions hosts{.target = settings.given("target") ? settings.text("target") : "etcd",
                                    .note = [&console](const std::string& text) { console.note(text); }};
  if (settings.is_described()) hosts.target = name_of_target(settings);
  auto via = settings.given("via") ? read_via(settings) : live::remote::Via();
  if (!via) return via.error();
  hosts.via = std::move(via).value();
  if (!settings.given("inventory")) return hosts;
  auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return inventory.error();
  hosts.inventory = std::move(inventory).value();
  settings.set("inventory", std::filesystem::absolute(settings.text("inventory")));
  return hosts;
}

std::string plan_text(const runner::RunConfig& config, runner::ActionsFile::Wording wording) {
  if (deployment_of(config).hosts) return runner::fault_plan(config);
  const runner::DeploymentConfig& deployment = deployment_of(config);
  std::vector<std::string> lines =
      split(deployment.command.empty() ? deployment.actions.plan(wording) : "\n  " + deployment.command, '\n');
  std::ranges::transform(lines, lines.begin(), runner::shown_line);
  const char* const line_break = wording == runner::ActionsFile::Wording::shown ? "\n" : "";
  return fmt::format("While it tests {}, faultline executes:{}{}", join(config.system.access.urls, ","), line_break,
                     join(lines, "\n"));
}

}  // namespace

Result<runner::DeploymentConfig> settle_deployment(Settings& settings, const Schedule* schedule, Console& console) {
  const bool has_faults = schedule == nullptr ? names_faults_in_place(settings)
                                              : settings.given("endpoints") && !runner::packages_of(*schedule).empty();
  if (auto fitting = check_deployment_pairs(settings, has_faults); !fitting) return fitting.error();
  runner::DeploymentConfig deployment{.command = settings.text("command"),
                                      .allows_no_effect = settings.flag("allow-no-effect") || settings.flag("repair"),
                                      .quiet_for = settings.optional_duration("quiet-for"),
                                      .allows_quorum_loss = settings.flag("allow-quorum-loss"),
                                      .is_repair = settings.flag("repair")};
  if (settings.given("expect-voters")) deployment.expected_voters = settings.number("expect-voters");
  if (deployment.quiet_for && *deployment.quiet_for < std::chrono::seconds(2))
    return Error::bad_input("--quiet-for must be at least 2s", "raise it: the members are sampled once a second");
  if (auto settled = settings.given("max-outage") ? settle_outage_clients(settings) : Result<void>(); !settled)
    return settled.error();
  if (auto settled = settings.given("command") ? settle_command(settings) : Result<void>(); !settled)
    return settled.error();
  auto actions = settings.given("actions-file") ? read_actions(settings) : runner::ActionsFile();
  if (!actions) return actions.error();
  deployment.actions = std::move(actions).value();
  if (!has_faults) return deployment;
  auto hosts = settle_member_hosts(settings, console);
  if (!hosts) return hosts.error();
  deployment.hosts = std::move(hosts).value();
  return deployment;
}

Result<void> check_member_list(const Settings& settings, const systems::Description& system) {
  if (system.node.status && !system.node.status->members.empty()) return {};
  for (const char* name : {"cluster", "expect-voters"}) {
    if (is_chosen(settings, name))
      return Error::bad_input(
          fmt::format("--{} needs the list of members", name),
          fmt::format("add `id`, `members` and `voters` to [node] status in {}", system.file.string()));
  }
  return {};
}

std::string deployment_plan(const runner::RunConfig& config) {
  return plan_text(config, runner::ActionsFile::Wording::shown);
}

Result<std::string> surveyed_plan(const runner::RunConfig& config) {
  if (!deployment_of(config).hosts) return deployment_plan(config);
  const auto members = runner::survey_hosts(config);
  if (!members) return members.error();
  return members.value() + "\n" + deployment_plan(config);
}

Result<void> agree_to_deployment(const runner::RunConfig& config, bool says_yes, Console& console) {
  if (!deployment_of(config).acts()) return {};
  const bool has_actions = deployment_of(config).command.empty();
  const std::string plan = deployment_plan(config);
  const std::string hash = hexadecimal(sha256(plan_text(config, runner::ActionsFile::Wording::hashed)));
  const auto state = live::leftovers_directory();
  const auto record = state && has_actions ? state.value() / "agreed" / hash : std::filesystem::path();
  std::error_code ignored;
  if (says_yes || has_yes_variable() || std::filesystem::exists(record, ignored)) {
    if (has_actions) console.note(plan);
  } else if (const auto shown = can_ask() ? surveyed_plan(config) : plan; !shown) {
    return shown.error();
  } else if (!asks_and_agrees(shown.value(), "Execute that?", console)) {
    return Error::bad_input(fmt::format("these {} need your consent, and nothing was touched",
                                        deployment_of(config).hosts ? "faults" : "commands"),
                            "confirm with --yes, or FAULTLINE_YES=1");
  }
  if (record.empty()) return {};
  std::filesystem::create_directories(record.parent_path(), ignored);
  (void)write_file(record, plan + "\n").ok();  // without it, the user is only asked again
  return {};
}

}  // namespace faultline::cli
