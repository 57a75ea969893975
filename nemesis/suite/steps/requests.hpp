// The waits for clients and for replication that several steps use. Each adds its own steps to the stage.
#pragma once

#include <functional>
#include <memory>

#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {

// Only the group talks, and commits a write. It elects a leader first if it has none. `leader` is set for the next step.
void commit_within(Stage& stage, const Nodes& group, const Node& leader, int attempts);

// The receipt has the values that were read, for the next step. REQUIRES: the leader has just acknowledged the last write.
std::shared_ptr<composed::Receipt> read_all_keys(Stage& stage, const NodeName& leader);

// Waits until the leader has committed so many writes of the filler keys, several at a time.
void write_fillers(Stage& stage, const NodeName& leader, std::uint64_t writes);

// It changes with each snapshot of the node. Empty if those cannot be seen.
std::optional<std::int64_t> snapshot_mark(const Stage& stage, const NodeName& node);

// Waits until the voters have one leader and one commit index, and misses the test if they do not get there.
// `before_miss` may add steps that come first then.
void await_level(Stage& stage, const std::function<void()>& before_miss = {});

}  // namespace faultline::suite
