// FailedCalls counts the calls that the rules of one disk have made fail, including rules that were removed. Any thread.
#pragma once

#include <map>
#include <mutex>

#include <faultline/live/disk.hpp>

namespace faultline::live {

class FailedCalls {
 public:
  static bool can_fail(const DiskRule& rule) {
    return std::holds_alternative<ErrorRule>(rule) || std::holds_alternative<SyncErrorRule>(rule) ||
           std::holds_alternative<SpaceRule>(rule);
  }

  // REQUIRES: can_fail() of that rule.
  void added(DiskSupervisor::RuleId rule) {
    const std::lock_guard lock(mutex_);
    active_[rule] = 0;
  }

  void removed(DiskSupervisor::RuleId rule, const DiskRuleEffect& effect) {
    const std::lock_guard lock(mutex_);
    if (active_.erase(rule) > 0) of_removed_ += effect.count;
  }

  // `count_of` is asked for each active rule. It returns 0 for a rule that is being removed, or that it cannot reach.
  std::uint64_t total(const std::function<std::uint64_t(DiskSupervisor::RuleId)>& count_of) {
    const std::lock_guard lock(mutex_);
    std::uint64_t sum = of_removed_;
    for (auto& [rule, count] : active_) {
      count = std::max(count, count_of(rule));
      sum += count;
    }
    return sum;
  }

 private:
  std::mutex mutex_;
  std::map<DiskSupervisor::RuleId, std::uint64_t> active_;
  std::uint64_t of_removed_ = 0;
};

}  // namespace faultline::live
