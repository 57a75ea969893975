#include "suite_offer.hpp"

#include <faultline/nemesis.hpp>

#include <fmt/format.h>

#include "adapters/configure/stages.hpp"
#include "adapters/features/suite/presets/episode_options.hpp"
#include "adapters/features/suite/presets/preset_options.hpp"
#include "adapters/options/inheritance.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/suite/walks/walk.hpp"

namespace faultline::cli {
namespace {

bool hides_roles(const runner::SystemConfig& system) {
  return system.description && !(system.description->node.shows_role() && system.description->node.shows_term());
}

std::string lack_of_system(const runner::RunConfig& config) {
  const runner::SystemConfig& system = config.system;
  const bool has_leader =
      system.description ? !system.description->node.is_leaderless : !system.row->facts.is_one_server;
  if (!has_leader) return "the system elects no leader";
  if (hides_roles(system) && !system.description->messages.is_read) return std::string(suite::lack_of_roles);
  if (system.placement.make_machines) return "the suite needs nodes that [node] start runs on this machine";
  return config.is_deterministic ? "the suite does not run with --deterministic" : "";
}

// An append shows an entry that was applied twice or skipped, however often the key is written afterwards.
// The client of etcd and raftd reads before it appends, so a leader that is cut off would get no entry from it.
std::string suite_workload(const std::vector<std::string>& workloads, const runner::SystemConfig& system) {
  if (!system.description && std::ranges::count(workloads, "register") > 0) return "register";
  for (const char* name : {"kv-append", "cas-register", "register", "lin-kv"}) {
    if (std::ranges::count(workloads, name) > 0) return name;
  }
  return {};
}

bool has_function(const std::string& workload, std::string_view function) {
  return std::ranges::count(split(find_workload(workload).value().functions, '|'), function) > 0;
}

// A store may have a compare-and-set and an append, but no workload has both.
void offer_functions(campaign::SuiteOffer& offer, const std::vector<std::string>& workloads,
                     const runner::RunConfig& config) {
  for (const auto& [function, workload] : {std::pair("cas", "cas-register"), std::pair("append", "kv-append")}) {
    if (has_function(std::string(config.workload.name), function)) continue;
    if (!config.system.description && function == std::string_view("append")) {
      offer.function_lacks[function] = "the system has no append of its own";
    } else if (std::ranges::count(workloads, workload) > 0) {
      offer.other_workloads[function] = workload;
    } else {
      offer.function_lacks[function] = fmt::format("it needs the workload {}", workload);
    }
  }
}

bool lists(const campaign::Options& given, const char* option, const std::string& word) {
  return given.contains(option) && std::ranges::count(split(given.at(option), ','), word) > 0;
}

std::string lack_of_group(std::string group, const campaign::Options& given, const runner::RunConfig& config,
                          const std::vector<std::string>& possible) {
  if (const auto& described = config.system.description) {
    if (group == "membership" && !described->membership) return "the description has no [membership]";
    if (group == "transfer") {
      if (std::ranges::count(runner::possible_actions(config), group, &NamedAction::name) == 0)
        return "the description has no action named transfer";
      group = actions_package;
    }
    if (std::ranges::count(described->untolerated, group) > 0) return "[hunt] avoid lists " + group;
    // Such a system may lose data in any restart, and that would look like the harm that a test is about.
    const bool restarts_nodes = group == "kill" || group == "upgrade" || group == "power" || group == "slow-sync" ||
                                group == "disk" || group == "crash";
    if (!described->is_durable && restarts_nodes) return "the description says durable = false";
  }
  if (has_maelstrom_nodes(config.system) && (group == "membership" || group == "transfer"))
    return "Maelstrom's protocol has no request for that";
  if (lists(given, "without", group) || (given.contains("nemesis") && !lists(given, "nemesis", group)))
    return fmt::format("the fault {} is left out", group);
  if (given.contains("nemesis") || std::ranges::count(possible, group) > 0) return {};
  if (has_maelstrom_nodes(config.system))
    return "it needs nodes that keep their state on disk; then name " + group + " in --nemesis";
  return fmt::format("the system cannot take the fault {} with these options", group);
}

std::string lack_of_size(std::size_t nodes, const campaign::Options& given, const runner::SystemConfig& system) {
  if (given.contains("nodes"))
    return nodes == system.nodes ? "" : fmt::format("it takes {} nodes, and --nodes is {}", nodes, system.nodes);
  if (!system.description) return {};
  const systems::Description& described = *system.description;
  const bool treats_nodes_alike = described.least_nodes == 1 && described.node.roles.empty();
  const bool is_possible = described.sizes.empty() ? treats_nodes_alike || nodes == system.nodes
                                                   : std::ranges::count(described.sizes, nodes) > 0;
  return is_possible ? "" : fmt::format("the description's `nodes` does not list {}", nodes);
}

// The action `compact` of a built-in target compacts its revisions, not its log.
std::string snapshot_action(const runner::RunConfig& config) {
  const RecipeSpace space = recipe_space(
      runner::episode_options(config, {.groups = {std::string(actions_package)}, .recovery_time = {}, .aim = {}}));
  std::string action;
  for (const auto& [name, weight] : space.at("compaction")) {
    if (name != "none") action = name;
  }
  return action;
}

std::vector<std::string> open_read_paths(const campaign::Options& given, const runner::SystemConfig& system) {
  if (system.description || given.contains("reads")) return {};
  std::vector<std::string> paths = split(system.row->facts.reads, '|');
  std::erase_if(paths, [](const std::string& path) { return path == "local" || path == "serializable"; });
  if (paths.size() == 1) paths.clear();
  return paths;
}

campaign::SuiteOffer offer_to_suite(const campaign::Options& given, const runner::RunConfig& config,
                                    PresetGroups groups) {
  constexpr std::size_t most_nodes = 9;
  const runner::SystemConfig& system = config.system;
  campaign::SuiteOffer offer{.parameters = open_parameters(given, system),
                             .read_paths = open_read_paths(given, system)};
  // What the system or the user rules out does not apply on any machine, so that is decided first.
  std::ranges::transform(groups.missing, std::back_inserter(groups.possible), &TestGoal::name);
  for (const Package& package : packages()) {
    const std::string group(package.name);
    if (auto lack = lack_of_group(group, given, config, groups.possible); !lack.empty())
      offer.group_lacks[group] = lack;
  }
  if (offer.group_lacks.contains("power")) offer.group_lacks["slow-sync"] = offer.group_lacks.at("power");
  for (const TestGoal& fault : groups.missing) {
    if (offer.group_lacks.emplace(fault.name, fault.reason).second) offer.missing_faults.insert(fault.name);
  }
  if (offer.group_lacks.contains("partition")) offer.lack = offer.group_lacks.at("partition");
  for (std::size_t nodes = 1; nodes <= most_nodes; ++nodes) {
    if (auto lack = lack_of_size(nodes, given, system); !lack.empty()) offer.size_lacks[nodes] = lack;
  }
  const auto& described = system.description;
  if (described && !described->node.shows_position() && !described->messages.is_read)
    offer.commit_index_lack = "[node] status has neither `commit` nor `applied`";
  if (!offer.group_lacks.contains(std::string(actions_package))) offer.compaction = snapshot_action(config);
  if (offer.compaction.empty()) offer.compaction_lack = "the system has no action named snapshot";
  if (has_maelstrom_nodes(system))
    offer.snapshot_lack = offer.compaction_lack = "the snapshots of these nodes cannot be seen";
  if (described && !described->takes_snapshots)
    offer.snapshot_lack = offer.compaction_lack = "the description says snapshots = false";
  if (!runner::episode_options(config, {}).adds_without_vote) offer.learner_lack = "[membership] has no `promote`";
  offer.hides_roles = hides_roles(system);
  offer.hides_snapshots = described && described->node.status.value_or(systems::StatusDescription()).snapshot.empty();
  if (system.description && system.description->client.reads_at_leader)
    offer.follower_reads_lack = "the description sends all reads to the leader";
  if (!described || !described->client.resends) offer.resend_lack = "[client] has no `resend = true`";
  if (runner::clock_promise_of(system).has_wall_clock_lease)
    offer.steady_lease_lack = R"(the description says read-lease = "wall-clock")";
  offer.has_next_version = runner::drawing_of(config).versions > 1;
  if (!offer.has_next_version) offer.group_lacks["upgrade"] = "name the next version with --upgrade-to";
  if (!system.promises_rollback) offer.rollback_lack = "no rollback is promised; add --rollback";
  if (has_maelstrom_nodes(system)) offer.large_values_lack = "Maelstrom's values are numbers";
  if (described && described->client.largest_value == 0) offer.large_values_lack = "[client] has no largest-value";
  if (!given.contains("operation-timeout")) offer.client_timeout = config.operation_timeout;
  return offer;
}

}  // namespace

std::map<std::string, std::vector<std::string>> open_parameters(const campaign::Options& given,
                                                                const runner::SystemConfig& system) {
  std::map<std::string, std::vector<std::string>> open;
  if (!system.description) return open;
  for (const systems::Parameter& parameter : system.description->parameters) {
    if (parameter.sampled.empty() || given.contains("parameters." + parameter.name)) continue;
    std::vector<std::string>& values = open[parameter.name] = parameter.sampled;
    values.insert(values.begin(), parameter.usual);
  }
  return open;
}

std::optional<Schedule> with_snapshot_action(const runner::RunConfig& config) {
  if (!config.faults.schedule || config.faults.required != runner::RequiredFaults::each) return std::nullopt;
  Schedule schedule = *config.faults.schedule;
  for (ComposedEpisode& episode : schedule.episodes) {
    if (!episode.is_scripted() || !episode.compaction.empty()) continue;
    const suite::Needs needs = suite::needs_of(episode).value();
    if (needs.compaction && !needs.avoids_action) episode.compaction = snapshot_action(config);
  }
  if (schedule.episodes == config.faults.schedule->episodes) return std::nullopt;
  return schedule;
}

SuiteSubject suite_subject(const campaign::Options& given, const Request& asked, runner::RunConfig config,
                           const std::vector<std::string>& workloads) {
  const std::string workload = suite_workload(workloads, config.system);
  std::string lack = lack_of_system(config);
  if (lack.empty() && workload.empty())
    lack = "the suite needs the workload kv-append, cas-register, register or lin-kv";
  if (!lack.empty()) return {.offer = {.lack = lack}, .options = {}};

  config.workload = find_workload(workload).value();
  SuiteSubject subject{offer_to_suite(given, config, groups_of_preset("hunt", config)),
                       inherited_options(given, ChildRun::suite, workload)};
  offer_functions(subject.offer, workloads, config);
  subject.options["workload"] = workload;
  subject.options.emplace("check-time-limit", "30s");
  const auto defaults = config.system.description ? defaults_of(*config.system.description, workload) : Request();
  if (!defaults) return subject;
  const std::string level = first_of(asked.consistency, defaults.value().consistency)();
  // A description may allow stale reads. The audits do not depend on current ones, and a weaker level would miss a loss.
  if (!level.empty() && level != "linearizable") {
    subject.offer.reads_lack = fmt::format("the consistency is {}, which allows stale reads", level);
    subject.options["consistency"] = "linearizable";
  }
  config.check.consistency.clear();
  if (can_check_online(config)) subject.options["online"] = "true";
  return subject;
}

}  // namespace faultline::cli
