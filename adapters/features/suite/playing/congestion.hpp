// Congestion tells a node that cannot keep up with its work from one that is stuck. Pure.
//
// Clusters of the suite share the cores. If a node then needs longer for a heartbeat than their interval, its queue grows
// and the cluster stalls. Such a node gives its status later and later. A stuck one gives it at once, or not at all.
#pragma once

#include <algorithm>
#include <map>

#include "nemesis/node_view.hpp"

namespace faultline::runner {

class Congestion {
 public:
  // REQUIRES: it is called every few milliseconds.
  void see(const NodeView& view, Instant now) {
    constexpr Duration slow = std::chrono::milliseconds(200), same_sample = std::chrono::milliseconds(20);
    Samples& samples = nodes_[view.name];
    if (!view.is_up) samples.slow_in_a_row = 0;
    if (!view.is_up || !view.status || view.sampled < samples.last + same_sample) return;
    samples.last = view.sampled;
    const Duration delay = now - view.sampled;
    samples.least_delay = std::min(samples.least_delay, delay);
    samples.slow_in_a_row = delay > slow && delay / 10 > samples.least_delay ? samples.slow_in_a_row + 1 : 0;
  }

  [[nodiscard]] bool has_congested_node() const {
    return std::ranges::any_of(nodes_, [](const auto& node) { return node.second.slow_in_a_row >= 3; });
  }

 private:
  struct Samples {
    Instant last = {};
    Duration least_delay = Duration::max();
    int slow_in_a_row = 0;
  };

  std::map<NodeName, Samples> nodes_;
};

}  // namespace faultline::runner
