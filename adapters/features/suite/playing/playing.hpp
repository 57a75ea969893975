// Drives a composed::Player from the run loop of a live run.
#pragma once

#include <faultline/world.hpp>

#include "adapters/features/suite/messages/reader.hpp"
#include "adapters/run/run_part.hpp"
#include "nemesis/node_view.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::runner {

struct PlayedCluster {
  std::vector<NodeName> nodes, spares;
  std::function<std::vector<NodeView>(Instant now)> view;
  live::Gate* gate = nullptr;  // for the tests of the Raft suite
  std::function<void(const NodeName&)> request_status = {};
  const wire::Reader* reader = nullptr;
};

// The run loop must use both. The world is the live one, with its completions as the player wants them recorded.
struct PlayedEpisodes {
  Generator generator;
  std::shared_ptr<World> world;
};

// The episodes of the run's schedule, with the workload's clients at the pace that each step allows. It is exhausted
// after the last episode, or after an audit that has failed. REQUIRES: it is the run's whole main generator, because it
// keeps its state in place and each of its answers must be used. The watch and the world outlive it.
PlayedEpisodes play_episodes(const RunConfig& config, Generator workload, PlayedCluster cluster,
                             service::ServiceWatch& watch, World& world);
// Has the run play them, instead of its main generator.
std::unique_ptr<RunPart> play_episodes(LiveRun& run);

// Whether the nodes get short timeouts and frequent snapshots for the Raft suite. The user's own flags may set others.
inline bool is_tuned_for_suite(const SystemConfig& system) {
  return system.is_built_in() && system.server_flags.empty();
}

// How long an episode keeps the leader away if no other is elected, and none is owed. That is enough to report it.
Duration longest_failover(const SystemConfig& system);

}  // namespace faultline::runner
