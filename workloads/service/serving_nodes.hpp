// ServingNodes learns from the answers of a healthy cluster whether every node serves a kind of request. Pure.
//
// In the course of a run each node may lead, and serve, for a while. So every node counts as serving only once all have
// served several requests with no failure and no fault in between. That is then owed for the rest of the run.
#pragma once

#include <algorithm>
#include <map>

#include "workloads/recovery.hpp"

namespace faultline::service {

class ServingNodes {
 public:
  using Level = Availability::Level;

  ServingNodes(const std::vector<std::string>& nodes, Level known) : level_(known) {
    for (const std::string& node : nodes) served_[node] = 0;
  }

  void see_served(const std::string& node) {
    constexpr std::size_t several = 3;
    if (is_everywhere() || !served_.contains(node)) return;
    ++served_[node];
    const bool have_all_served = std::ranges::all_of(served_, [](const auto& one) { return one.second >= several; });
    level_ = have_all_served ? Level::everywhere : Level::somewhere;
  }
  // After a failed request, or a fault.
  void count_anew() {
    for (auto& [node, count] : served_) count = 0;
  }

  [[nodiscard]] Level level() const { return level_; }
  [[nodiscard]] bool is_everywhere() const { return level_ == Level::everywhere; }

 private:
  Level level_;
  std::map<std::string, std::size_t> served_;
};

}  // namespace faultline::service
