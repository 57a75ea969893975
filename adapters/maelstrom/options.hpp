// The settings of the target `maelstrom`, which the user gives as `--set maelstrom.NAME=VALUE`. Pure.
#pragma once

#include <faultline/grudge.hpp>

#include "workloads/maelstrom/workloads.hpp"

namespace faultline::maelstrom {

struct Latency {
  enum class Distribution : std::uint8_t { constant, uniform, exponential };
  Duration mean{};
  Distribution distribution = Distribution::constant;
};

// The user's names for what a Raft's messages show. An empty one stands for the usual names.
struct RaftNames {
  std::string term = {}, commit = {};       // fields
  std::string leader = {}, candidate = {};  // the types of the messages that only such a node sends
};

struct Options {
  std::int64_t first_node = 0;
  Latency latency = {};
  std::string topology = "grid";
  std::optional<double> availability = {};  // the share of the operations that must succeed
  KeyLimits limits = {};
  RaftNames raft = {};

  [[nodiscard]] Nodes node_names(std::size_t count) const;
  // Returns a map from each node to the list of its neighbours.
  [[nodiscard]] Value neighbours(const Nodes& nodes) const;
};

// Reads NAME=VALUE pairs. Bad input: an unknown name, or a value that does not fit.
Result<Options> read_options(const std::vector<std::string>& pairs);

}  // namespace faultline::maelstrom
