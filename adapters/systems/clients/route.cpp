#include "route.hpp"

#include <algorithm>

namespace faultline::systems {

NodeName Route::next(bool needs_leader, std::span<const NodeName> leaders) const {
  if (redirect_) return *redirect_;
  if (!needs_leader || std::ranges::count(leaders, home_) > 0) return home_;
  return leaders.empty() ? guess_ : leaders.front();
}

void Route::answered(const NodeName& node, bool needs_leader, const Answer& answer,
                     const std::optional<NodeName>& redirect) {
  const bool has_served = answer.is_ok() || answer.error == "precondition-failed" || answer.error == "conflict";
  if (redirect || !has_served) redirect_ = redirect;
  if (!needs_leader) return;
  const auto position = static_cast<std::size_t>(std::ranges::find(nodes_, node) - nodes_.begin());
  guess_ = has_served ? node : nodes_[(position + 1) % nodes_.size()];
}

}  // namespace faultline::systems
