// What the sampler of a preset's schedule needs to know of a run.
#pragma once

#include "adapters/run/sampling.hpp"
#include "nemesis/episodes.hpp"

namespace faultline::runner {

// Those of the description whose nodes the cluster has.
std::vector<NamedAction> possible_actions(const RunConfig& config);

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

// The size of the values with which an episode fills files; zero if the run can have no large ones.
std::size_t preload_value_size(const RunConfig& config);

inline bool has_maelstrom_nodes(const SystemConfig& system) { return system.row->facts.feature == "maelstrom"; }

}  // namespace faultline::runner
