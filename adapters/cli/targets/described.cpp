#include "described.hpp"

#include <faultline/live/local_cluster.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>

#include <fmt/ranges.h>

#include <unistd.h>

#include <algorithm>

#include "adapters/options/secret_options.hpp"
#include "adapters/options/units.hpp"
#include "next_versions.hpp"
#include "run/features.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {
namespace {

bool is_target_name(const std::string& word) { return !why_not(*find_option(*find_verb("run"), "target"), word); }

// Those of all workloads if `workload` is empty. A cluster that already runs takes no faults, and has a low rate.
Result<void> apply_defaults(Settings& settings, const systems::Description& system, std::string_view workload) {
  for (const systems::OptionDefault& usual : system.defaults) {
    if (const auto why = why_not(*find_option(*find_verb("run"), usual.option), usual.text))
      return Error::bad_input(
          fmt::format("{}: error: {} = {}: {}", usual.place, usual.option, escape_controls(usual.text), *why));
    const bool is_for_own_nodes = usual.option == "nemesis" || usual.option == "rate";
    const bool applies =
        workload.empty() ? usual.option == "workload" : usual.workload.empty() || usual.workload == workload;
    if (applies && !settings.given(usual.option) && !(is_for_own_nodes && settings.given("endpoints")))
      settings.set(usual.option, usual.text);
  }
  return {};
}

// Faults that this cluster cannot take are left out of the defaults. They are refused if the user has asked for them, or
// if no other fault would remain.
Result<void> settle_link_faults(Settings& settings, const systems::Description& system, bool are_asked_for) {
  std::vector<std::string> names = settings.list("nemesis");
  const auto on_links = std::ranges::find_if(names, is_on_links);
  if (settings.given("endpoints") || on_links == names.end()) return {};
  const bool is_alone = settings.number("nodes") == 1 && !settings.given("inventory");
  if (is_alone ? are_asked_for : can_cut_links(settings, system)) return {};
  if (are_asked_for || (!is_alone && std::ranges::all_of(names, is_on_links))) {
    return Error::bad_input(fmt::format("--nemesis {}: the nodes of {} bypass the fault proxy", *on_links, system.name),
                            "run as root and without --network proxy, or choose other faults");
  }
  std::erase_if(names, is_on_links);
  settings.set("nemesis", names.empty() ? "none" : join(names, ","));
  return {};
}

Result<void> settle_actions(Settings& settings, const systems::Description& system) {
  std::vector<std::string> known;
  for (const systems::Action& action : system.actions) known.push_back(action.name);
  for (const std::string& name : settings.list("actions")) {
    if (std::ranges::count(known, name) > 0) continue;
    return Error::bad_input(fmt::format("--actions {}: {} has no such action", escape_controls(name), system.name),
                            known.empty() ? "add it under [actions]" : "it has: " + join(known, ", "));
  }
  std::vector<std::string> names = settings.list("nemesis");
  if (!settings.given("actions") || std::ranges::count(names, actions_package) > 0) return {};
  std::erase(names, "none");
  names.emplace_back(actions_package);
  settings.set("nemesis", join(names, ","));
  return {};
}

// The run records every value, so that a changed default does not change its replay.
// The variable may be unset. A run stores its name if it was set, so that a replay can ask for it.
Result<void> settle_secret_parameter(Settings& settings, const systems::Parameter& parameter) {
  if (std::getenv(parameter.variable.c_str()) != nullptr) {
    settings.set_parameter(parameter.name, "<" + parameter.variable + ">");
  } else if (settings.parameters().contains(parameter.name)) {
    return Error::bad_input("this run needs a secret that was not stored with it: the parameter " + parameter.name,
                            "set the environment variable " + parameter.variable);
  }
  return {};
}

Result<void> settle_parameters(Settings& settings, const systems::Description& system) {
  for (const systems::Parameter& parameter : system.parameters) {
    if (settings.is_option_set_by_key(parameter.name)) {
      return Error::bad_input(
          fmt::format("--set {}: that is both an option and a parameter of {}", parameter.name, system.name),
          fmt::format("write --{0} for the option, or --set parameters.{0}=VALUE", parameter.name));
    }
    if (!parameter.variable.empty()) {
      if (auto known = settle_secret_parameter(settings, parameter); !known) return known;
      continue;
    }
    // A replay finds the default in the description again, and need not ask for a secret in it.
    const bool is_usual = !settings.parameters().contains(parameter.name);
    const bool has_secret = concealed_value("parameters." + parameter.name, parameter.value) != parameter.value;
    if (!is_usual || !has_secret) settings.set_parameter(parameter.name, parameter.value);
  }
  return {};
}

Result<void> settle_workload(Settings& settings, const systems::Description& system) {
  if (settings.given("model-program") && settings.text("workload") == program_workload.name)
    return apply_defaults(settings, system, settings.text("workload"));
  std::vector<std::string> known;
  for (const WorkloadInfo& workload : system.workloads) known.emplace_back(workload.name);
  if (auto applied = apply_defaults(settings, system, ""); !applied) return applied;
  if (!settings.given("workload")) settings.set("workload", known.front());
  const std::string name = settings.text("workload");
  if (std::ranges::count(known, name) > 0) return apply_defaults(settings, system, name);
  return Error::bad_input(fmt::format("--workload {}: {} has only {}", name, system.file.string(), join(known, ", ")),
                          fmt::format("it needs a client that supports {}, and `{} = {{}}` under [workloads]",
                                      join(split(find_workload(name).value().functions, '|'), ", "), name));
}

// A cluster that already runs has any number of nodes.
Result<void> check_size(const Settings& settings, const systems::Description& system) {
  const std::uint64_t nodes = settings.number("nodes");
  const bool is_listed = system.sizes.empty() || std::ranges::count(system.sizes, nodes) > 0;
  if (settings.given("endpoints") || (is_listed && nodes >= system.least_nodes)) return {};
  return Error::bad_input(is_listed
                              ? fmt::format("--nodes {}: {} names n{}", nodes, system.file.string(), system.least_nodes)
                              : fmt::format("--nodes {}: {} supports these cluster sizes: {}", nodes, system.name,
                                            fmt::join(system.sizes, ", ")),
                          "choose another number, or remove --nodes");
}

}  // namespace

Result<std::optional<Described>> described_by(const Settings& settings) {
  const bool asks_for_containers = settings.given("compose") || settings.given("nodes-of");
  if (!settings.is_described()) {
    if (!asks_for_containers) return std::optional<Described>();
    return Error::bad_input("--compose and --nodes-of need --system, which describes the client",
                            "`faultline init NAME --from FILE` writes one");
  }
  if (settings.is_from_catalogue() && !std::filesystem::exists(settings.description_path()))
    return Error::environment("the catalogue is not installed: there is no " + settings.description_path(),
                              "keep the directory share/faultline beside the program's bin");
  const std::string path = settings.description_path();
  if (std::error_code ignored; !std::filesystem::exists(path, ignored) && is_target_name(path))
    return Error::bad_input(fmt::format("--system {}: there is no such description", path),
                            fmt::format("did you mean '--target {}'?", path));
  auto system = systems::read_description(path, settings.parameters());
  if (!system) return system.error();
  Described described{.system = std::move(system).value()};
  if (auto added = add_next_versions(described.system, settings.list("upgrade-to")); !added) return added.error();
  const systems::NodeDescription& node = described.system.node;
  const bool is_elsewhere = settings.given("endpoints") || settings.given("inventory");
  if (asks_for_containers && (is_elsewhere || !node.versions.empty()))
    return Error::bad_input("--compose and --nodes-of cannot be used with --endpoints, --inventory or [node] start",
                            "choose one source of nodes");
  if (is_elsewhere || !node.versions.empty()) return std::optional(std::move(described));
  if (!settings.given("compose") && node.compose.empty() && node.container.empty())
    return Error::bad_input(described.system.file.string() + " does not say how a node starts",
                            R"(add [node] start = ["./server", "--listen={client}"], or use --endpoints or --compose)");
  if (auto present = require_feature("containers"); !present) return present.error();
  if (auto placed = call_hooks(&FeatureHooks::place_nodes, settings, described); !placed) return placed.error();
  return std::optional(std::move(described));
}

Result<void> settle_described(Settings& settings, const Described& described) {
  const systems::Description& system = described.system;
  if (settings.given("system")) settings.set("system", system.file);
  if (settings.given("upgrade-to")) {
    std::vector<std::string> programs = settings.list("upgrade-to");
    for (std::string& program : programs) program = path_of_program(program);
    settings.set("upgrade-to", join(programs, ","));
  }
  for (const std::string_view option : option_names("target", "binary")) {
    if (settings.given(option) && (option != "target" || settings.given("system")))
      return Error::bad_input(fmt::format("--{} applies only to built-in targets", option),
                              "with --system, set it in the description");
  }
  systems::declare_secrets(system);
  const bool are_faults_asked_for = settings.given("nemesis");
  if (settings.given("endpoints")) settings.set("nodes", std::to_string(settings.list("endpoints").size()));
  if (!settings.given("nodes") && !system.sizes.empty() && described.placement.is_default())
    settings.set("nodes", std::to_string(system.sizes.front()));
  if (auto settled = settle_parameters(settings, system); !settled) return settled;
  if (auto settled = settle_workload(settings, system); !settled) return settled;
  if (auto settled = call_hooks(&FeatureHooks::settle_target, settings, &described); !settled) return settled;
  if (auto settled = settle_link_faults(settings, system, are_faults_asked_for); !settled) return settled;
  if (auto settled = settle_actions(settings, system); !settled) return settled;
  for (const std::string& name : settings.list("nemesis")) {
    if (const auto lines = lines_for(system, name))
      return Error::bad_input(
          fmt::format("--nemesis {}: {} has no commands for this fault", name, system.file.string()), "add " + *lines);
  }
  return check_size(settings, system);
}

bool is_on_links(const std::string& name) {
  const auto package = find_package(name);
  return package && (package.value()->kind == "partition" || live::is_traffic_fault(package.value()->kind));
}

bool can_cut_links(const Settings& settings, const systems::Description& system) {
  if (system.node.takes_proxy || system.node.versions.empty() || settings.given("inventory")) return true;
  static const bool has_namespaces = live::namespaces_work().ok();
  if (settings.text("network") != "auto") return settings.text("network") == "namespaces";
  if (has_namespaces || settings.flag("deterministic")) return true;
  return ::geteuid() != 0 && systems::may_leave_loopback(system) && live::user_namespace_works();
}

Error lack_of_namespaces() {
  return Error::environment("this machine cannot create network namespaces, and the nodes bypass the fault proxy",
                            "run as root, in a container with --privileged, or route the peers through the proxy");
}

std::string name_of_target(const Settings& settings) {
  if (!settings.is_described()) return settings.text(settings.given("endpoints") ? "endpoints" : "target");
  if (settings.is_from_catalogue()) return settings.text("target");
  const auto system = systems::read_description(settings.text("system"), settings.parameters());
  return system ? system.value().name : settings.text("system");  // of an old run it may be gone
}

}  // namespace faultline::cli
