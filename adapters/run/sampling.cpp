#include "sampling.hpp"

#include <fmt/format.h>

#include "workloads/proposed.hpp"

namespace faultline::runner {

Nodes node_names(const SystemConfig& system) {
  Nodes names = system.placement.nodes;
  while (names.size() < system.nodes) names.push_back(fmt::format("n{}", system.first_node + std::ssize(names)));
  names.resize(system.nodes);
  return names;
}

suite::ClockPromise clock_promise_of(const SystemConfig& system) {
  if (const auto& described = system.description) {
    return {.has_no_lease = described->read_lease == "none",
            .has_wall_clock_lease = described->read_lease == "wall-clock",
            .max_drift = described->max_clock_drift};
  }
  if (!system.is_built_in()) return {};
  if (system.reads == "lease") return {.max_drift = system.max_clock_drift};
  return {.has_no_lease = true};
}

bool survives_monotonic_skew(const RunConfig& config) {
  const suite::ClockPromise promise = clock_promise_of(config.system);
  const bool checks_leases = are_held(config.workload.objects) || (config.mvcc && config.mvcc->leases);
  return (promise.has_no_lease || promise.max_drift) && !checks_leases;
}

Drawing drawing_of(const RunConfig& config) {
  Drawing drawing;
  drawing.clients = config.concurrency;
  drawing.versions = 1 + config.system.upgrades.size();
  if (const auto& description = config.system.description) {
    drawing.versions = std::max<std::size_t>(description->node.versions.size(), 1);
    drawing.rolls_back = config.system.promises_rollback;
    drawing.has_leader = !description->node.is_leaderless;
    drawing.files = description->node.files;
    drawing.only_files = !description->node.files.empty();
    for (const systems::Action& action : description->actions) {
      if (config.faults.actions.empty() || std::ranges::count(config.faults.actions, action.name) > 0)
        drawing.actions.push_back({action.name, action.on, !action.stops.empty() || !action.undo.empty()});
    }
  }
  if (config.system.is_leaderless) drawing.has_leader = false;
  drawing.scale = config.system.election_timeout.value_or(drawing.scale);
  if (config.mvcc) drawing.scale = config.mvcc->election_timeout;
  drawing.drift = clock_promise_of(config.system).max_drift;
  return drawing;
}

std::map<std::string, Weights, std::less<>> pinned_weights(const FaultConfig& faults) {
  std::map<std::string, Weights, std::less<>> weights;
  for (const auto& [parameter, word] : faults.pinned) {
    if (const auto package = find_package(parameter.first))
      weights[parameter.first][parameter.second] = only_choice(*package.value(), parameter.second, word);
  }
  // A file system that is shut down knows one way to lose what was not synced.
  if (faults.uses_disk_images)
    weights["power"].try_emplace("disk", only_choice(*find_package("power").value(), "disk", "lose_unsynced"));
  return weights;
}

bool takes_load_faults(const WorkloadInfo& workload) {
  return !are_held(workload.objects) && workload.objects != Objects::revisions && !is_proposed(workload) &&
         workload.has_spare_keys();
}

}  // namespace faultline::runner
