#include "refusals.hpp"

#include <faultline/live/local_cluster.hpp>
#include <faultline/nemesis.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "missing_faults.hpp"
#include "sampling.hpp"
#include "targets.hpp"

namespace faultline::runner {

namespace {

// What a package draws has many forms; some of them show whether the target can take all of them, a part, or none.
struct Answer {
  static constexpr int asked = 50;
  int refused = 0;
  std::optional<Error> reason;
  [[nodiscard]] bool is_no() const { return refused == asked; }
};

Answer ask(live::Target& target, const Package& package, const FaultConfig& faults) {
  Answer answer;
  if (package.name == actions_package) return answer;  // they are the description's own
  Rng rng(0);
  // A variant that the run never samples, such as a torn write on a disk image, does not count against its group.
  const auto weights = pinned_weights(faults);
  Drawing drawing;
  if (const auto own = weights.find(package.name); own != weights.end()) drawing.taste = &own->second;
  for (int drawn = 0; drawn < Answer::asked; ++drawn) {
    const auto supported = target.faults().supports(package.draw(drawing, rng));
    if (supported) continue;
    ++answer.refused;
    answer.reason = supported.error();
  }
  return answer;
}

bool is_between_nodes(const Fault& fault) {
  const bool cuts_clients_alone = fault.parameters.get("clients").is_map() && fault.parameters.get("shape").is_null();
  return (fault.kind == "partition" && !cuts_clients_alone) || live::is_traffic_fault(fault.kind);
}

Error one_node(std::string_view what) {
  return Error::bad_input(fmt::format("{}: a single node cannot be partitioned", what),
                          "raise --nodes, or remove the fault");
}

Result<void> refuse_package(const RunConfig& config, live::Target& target, const std::string& name) {
  const SystemConfig& system = config.system;
  const auto package = find_package(name);
  if (!package) return {};
  const std::string what = "--nemesis " + name;
  if (name == actions_package && !system.description)
    return Error::bad_input(what + ": only a description has [actions]",
                            "etcd and raft support compact, defragment and transfer");
  if (system.nodes == 1 && name == "partition" && config.faults.plays_tests())
    return {};  // A walk leaves those steps out.
  if (system.nodes == 1 && is_between_nodes({.kind = std::string(package.value()->kind)})) return one_node(what);
  const Answer answer = ask(target, *package.value(), config.faults);
  // What the machine lacks is left to refuse_missing_faults().
  if (!answer.is_no() || answer.reason->kind != ErrorKind::bad_input) return {};
  return Error::bad_input(fmt::format("{}: {}", what, answer.reason->message), answer.reason->remedy);
}

// All kinds that it cannot take, with the first reason.
Result<void> refuse_decisions(const SystemConfig& system, live::Target& target, const Schedule& schedule) {
  std::vector<std::string> kinds;
  std::optional<Error> reason;
  for (const Decision& decision : schedule.decisions) {
    if (system.nodes == 1 && is_between_nodes(decision.fault))
      return one_node(fmt::format("scheduled fault {} ({})", decision.id, decision.fault.kind));
    const auto supported = target.faults().supports(decision.fault);
    if (supported || supported.error().kind != ErrorKind::bad_input) continue;
    if (!reason) reason = supported.error();
    if (std::find(kinds.begin(), kinds.end(), decision.fault.kind) == kinds.end()) kinds.push_back(decision.fault.kind);
  }
  if (!reason) return {};
  return Error::bad_input(
      fmt::format("this schedule cannot be performed live: it has {} ({})", join(kinds, ", "), reason->message),
      reason->remedy);
}

Result<void> refuse_actions(live::Target& target, const std::vector<ComposedEpisode>& episodes) {
  std::set<std::string> names;
  for (const ComposedEpisode& episode : episodes) names.insert({episode.action, episode.compaction});
  names.erase("");
  for (const std::string& name : names) {
    if (auto known = target.faults().supports({.kind = "action", .parameters = Value::map({{"name", name}})}); !known)
      return known;
  }
  return {};
}

Result<void> refuse_unseen(live::Target& target, const live::EventBoard& events) {
  live::EventPort* const port = target.events();
  for (const auto& [decision, trigger] : events.watched()) {
    const Result<void> can = port != nullptr
                                 ? port->can_watch(trigger)
                                 : Error::bad_input("this target cannot observe trigger events", "use a fixed time");
    if (can) continue;
    return Error::bad_input(
        fmt::format("the trigger of scheduled fault {} cannot be observed: {}", decision, can.error().message),
        can.error().remedy);
  }
  return {};
}

// Of a package of which the target takes a part, the rest fails in the run, and is shown so.
Result<void> check_availability(live::Target& target, const FaultConfig& faults, Progress& console) {
  const auto unavailable = target.unavailable_faults();
  for (const std::string& name : faults.set_up_for()) {
    const auto package = find_package(name);
    const std::string kind(package ? package.value()->kind : std::string_view(name));
    if (const auto found = unavailable.find(kind); found != unavailable.end()) {
      return Error::environment(fmt::format("the fault '{}' cannot be used here: {}", name, found->second),
                                "choose others with --nemesis; `faultline doctor` lists those that work");
    }
    if (!package) continue;
    const Answer answer = ask(target, *package.value(), faults);
    if (!answer.reason) continue;
    const std::string text = fmt::format("--nemesis {}: {}", name, answer.reason->message);
    if (answer.is_no()) return Error::environment(text, answer.reason->remedy);
    // A schedule has its own faults, so the share of a sample says nothing about it.
    if (!faults.schedule) console.note(fmt::format("{} ({} of {} such faults)", text, answer.refused, Answer::asked));
  }
  return {};
}

}  // namespace

Result<void> refuse_impossible(const RunConfig& config) {
  std::error_code ignored;
  const auto target = make_target(config, std::filesystem::temp_directory_path(ignored));
  if (!target) return target.error();
  const Placement& placement = config.system.placement;
  if (!placement.is_supervised) return {};
  const auto& schedule = config.faults.schedule;
  if (schedule) {
    if (auto seen = refuse_unseen(*target.value(), live::EventBoard(*schedule)); !seen) return seen;
  }
  if (!placement.is_this_machine) return {};  // other machines say it themselves
  if (auto possible = refuse_missing_faults(config); !possible) return possible;
  if (auto known = refuse_actions(*target.value(), schedule.value_or(Schedule()).episodes); !known) return known;
  if (schedule && config.faults.prepared.empty() && schedule->episodes.empty())
    return refuse_decisions(config.system, *target.value(), *schedule);
  for (const std::string& name : config.faults.set_up_for()) {
    if (auto possible = refuse_package(config, *target.value(), name); !possible) return possible;
  }
  return {};
}

bool takes_every_fault_of(RunConfig config, const std::string& group) {
  config.faults.packages = {group};
  std::error_code ignored;
  const auto target = make_target(config, std::filesystem::temp_directory_path(ignored));
  return target && refuse_package(config, *target.value(), group) &&
         ask(*target.value(), *find_package(group).value(), config.faults).refused == 0;
}

Result<void> refuse_unavailable(live::Target& target, const RunConfig& config, Progress& console) {
  if (!config.system.placement.is_supervised) return {};
  auto possible = check_availability(target, config.faults, console);
  if (possible || !config.faults.is_sampled) return possible;
  console.note(possible.error().message);
  return {};
}

Result<void> sees_all_writes(live::Target& target, const FaultConfig& faults) {
  if (faults.uses_disk_images || !(faults.has("power") || faults.has("slow-sync") || faults.has("crash"))) return {};
  const Value loss = Value::map({{"disk", "lose_unsynced"}});
  return target.faults().supports({.kind = "kill", .nodes = target.nodes(), .parameters = loss});
}

}  // namespace faultline::runner
