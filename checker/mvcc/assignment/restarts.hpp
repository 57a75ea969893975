// Restarts: tells a search that is stuck when to drop its last decisions, and how to rank makers afterwards. Pure.
//
// After an outage, dozens of indeterminate requests take effect in a row. One early mistake there, such as using up a
// put that a later revision needs, hides behind the permutations of all the others. A new attempt is then cheaper than
// backtracking. It avoids the makers that ran out, heeds the keys that failed, and breaks near ties at random.
#pragma once

#include <bit>

#include <faultline/rng.hpp>

#include "trial.hpp"

namespace faultline::mvcc {

class Restarts {
 public:
  // The search has come further than ever, with this many decisions.
  void note_progress(std::size_t depth) {
    constexpr std::size_t well_past = 64;  // decisions
    if (attempt_ > 0 && depth > stuck_at_ + well_past) *this = Restarts();
    dead_ends_ = 0;
    deepest_ = depth;
  }

  // The first obstacle of an attempt says most about what it did wrong.
  void note_obstacle(const Obstacle& obstacle) {
    if (dead_ends_ == 0) first_obstacle_ = obstacle;
  }

  // Counts a dead end. If it is time to restart, returns how many decisions to keep.
  // Every second attempt goes twice as far back and lasts twice as long, every fourth four times, and so on. So a
  // refutation, which has to try everything, still gets its turn.
  std::optional<std::size_t> after_dead_end() {
    constexpr std::size_t least_dead_ends = 24, least_dropped = 16;
    if (++dead_ends_ < least_dead_ends * scale_) return std::nullopt;
    dead_ends_ = 0;
    stuck_at_ = deepest_;
    scale_ = std::size_t{1} << std::countr_zero(++attempt_);
    noise_ = std::int64_t{64} << rng_.below(7);
    favours_old_ = rng_.chance(0.5);
    for (auto& [maker, penalty] : penalties_) penalty -= penalty / 16;
    for (const MakerId maker : first_obstacle_.makers) penalties_[maker] += 2000 / std::ssize(first_obstacle_.makers);
    if (first_obstacle_.keys.size() == 1) ++failures_[first_obstacle_.keys.front().keys.begin];
    return deepest_ - std::min(deepest_, least_dropped * scale_);
  }

  // The factor for the key's Outlook::distance().
  [[nodiscard]] std::int64_t weight(KeyId key) const { return failures_.contains(key) ? 1 + failures_.at(key) : 1; }

  // What to add to the distance of a maker. `age` is 0 for the one that was requested last.
  std::int64_t bias(MakerId maker, std::int64_t age) {
    if (attempt_ == 0) return 0;
    const std::int64_t penalty = penalties_.contains(maker) ? penalties_.at(maker) : 0;
    const std::int64_t seniority = favours_old_ ? age * noise_ / 16 : 0;
    return penalty + rng_.between(0, noise_) - seniority;
  }

 private:
  Rng rng_{1};
  std::size_t attempt_ = 0, scale_ = 1, dead_ends_ = 0;
  std::size_t deepest_ = 0, stuck_at_ = 0;
  Obstacle first_obstacle_;
  std::map<MakerId, std::int64_t> penalties_;
  std::map<KeyId, std::int64_t> failures_;
  std::int64_t noise_ = 0;
  bool favours_old_ = false;
};

}  // namespace faultline::mvcc
