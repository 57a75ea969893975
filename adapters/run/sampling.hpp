// What the fault generators need to know of a run, and the schedule of a run with a preset.
#pragma once

#include <faultline/episodes.hpp>

#include "nemesis/clock_promise.hpp"
#include "run_config.hpp"

namespace faultline::runner {

// Without spares.
Nodes node_names(const SystemConfig& system);
suite::ClockPromise clock_promise_of(const SystemConfig& system);
Drawing drawing_of(const RunConfig& config);
// Those of the description whose nodes the cluster has.
std::vector<NamedAction> possible_actions(const RunConfig& config);
// By fault group.
std::map<std::string, Weights, std::less<>> pinned_weights(const FaultConfig& faults);

struct PresetOptions {
  std::vector<std::string> groups;
  std::optional<Duration> recovery_time;  // default: the election timeout of the workload mvcc, or 1 s
  std::optional<Aim> aim;
  std::optional<Duration> election_time = {};  // default: half of the recovery time
  Recipe recipe = {};
};
EpisodeOptions episode_options(const RunConfig& config, const PresetOptions& preset);

// Only a table of requests says whether the system can delete. The checks for weaker levels do not take deletes.
bool can_check_deletes(const systems::Description& system, const std::string& consistency);

// Clients that hold leases or poll watches cannot be silenced.
bool takes_load_faults(const WorkloadInfo& workload);

// The size of the values with which an episode fills files; zero if the run can have no large ones.
std::size_t preload_value_size(const RunConfig& config);

}  // namespace faultline::runner
