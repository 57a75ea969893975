// RareWalks remembers which walks have led to which situations of Raft's messages, so that a hunt can return to those
// that its other walks seldom meet. Pure.
#pragma once

#include <faultline/rng.hpp>

#include "adapters/features/suite/planning/suite_planner.hpp"

namespace faultline::campaign {

class RareWalks {
 public:
  struct Walk {
    ComposedEpisode episode;
    Options settings;  // of its cluster
  };

  void learn(const SuiteBatch& batch, const SuiteRun& run);
  // Picks a rare situation, the rarer the likelier, and returns a walk that has led to it. Null if no situation is rare,
  // or if `fits` accepts none of their walks.
  [[nodiscard]] const Walk* sample(Rng& rng, const std::function<bool(const Walk&)>& fits) const;
  // Each variation counts like a walk that has met the situation, so that a lucky hit is not pursued for ever.
  void note_variation_of(const Walk& walk);

 private:
  struct Situation {
    std::size_t walks = 0, variations = 0;
    std::optional<Walk> shortest;
  };

  std::map<std::string, Situation> situations_;  // by id
  std::size_t walks_ = 0;
};

}  // namespace faultline::campaign
