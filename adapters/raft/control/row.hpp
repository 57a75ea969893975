// The in-tree Raft as a system under test: N raftd, for any user, with spare nodes for changes of membership.
#pragma once

#include <faultline/live/target_row.hpp>

#include "adapters/etcd/row.hpp"

namespace faultline::raft {

std::unique_ptr<live::Target> make_target(live::TargetOptions options);

inline constexpr live::LogCounter log_counters[] = {{"snapshots sent", "events.jsonl", "received at"}};

inline constexpr live::TargetRow row{.facts = {.name = "raft",
                                               .program = "raftd",
                                               .reads = "index|lease|local|serializable",
                                               .fsync = "always|off",
                                               .models = etcd::gateway_models,
                                               .changes_members = true,
                                               .reads_wall_clock = false,
                                               .reads_gomaxprocs = false,
                                               .is_simulated = true,
                                               .speaks_as = "etcd"},
                                     .start = make_target,
                                     .counters = log_counters};

}  // namespace faultline::raft
