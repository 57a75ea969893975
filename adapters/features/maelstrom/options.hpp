// The settings of the target `maelstrom`, which the user gives as `--set maelstrom.NAME=VALUE`. Pure.
#pragma once

#include <faultline/grudge.hpp>

#include "adapters/description/message_settings.hpp"
#include "workloads/maelstrom/workloads.hpp"

namespace faultline::maelstrom {

struct Latency {
  enum class Distribution : std::uint8_t { constant, uniform, exponential };
  Duration mean{};
  Distribution distribution = Distribution::constant;
};

struct Options {
  std::int64_t first_node = 0;
  Latency latency = {};
  std::string topology = "grid";
  std::optional<double> availability = {};  // the share of the operations that must succeed
  KeyLimits limits = {};
  wire::Names message_names = {};

  [[nodiscard]] Nodes node_names(std::size_t count) const;
  // Returns a map from each node to the list of its neighbours.
  [[nodiscard]] Value neighbours(const Nodes& nodes) const;
};

// Reads NAME=VALUE pairs. Bad input: an unknown name, or a value that does not fit.
Result<Options> read_options(const std::vector<std::string>& pairs);

}  // namespace faultline::maelstrom
