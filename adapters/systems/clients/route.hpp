// Route: the node to which one worker sends its next operation. Pure.
//
// A worker stays with its own node as long as that claims to lead, even if another one has been elected: stale reads and
// lost writes happen at a deposed leader. Without any claim it moves on to the next node after each refusal.
#pragma once

#include <span>

#include <faultline/fault.hpp>

#include "protocol.hpp"

namespace faultline::systems {

class Route {
 public:
  // REQUIRES: `home` is one of the nodes, which outlive it.
  Route(const std::vector<NodeName>& nodes, NodeName home) : nodes_(nodes), home_(home), guess_(std::move(home)) {}

  // `leaders`: the nodes that claim to lead, the latest claim first.
  [[nodiscard]] NodeName next(bool needs_leader, std::span<const NodeName> leaders) const;
  // `redirect`: the node that the answer names as a better one. It is asked until it cannot serve.
  void answered(const NodeName& node, bool needs_leader, const Answer& answer, const std::optional<NodeName>& redirect);

 private:
  const std::vector<NodeName>& nodes_;
  const NodeName home_;
  NodeName guess_;
  std::optional<NodeName> redirect_;
};

}  // namespace faultline::systems
