// WalkPlanner chooses the settings and the walks of each next cluster of a hunt. Pure.
#pragma once

#include "enumeration.hpp"
#include "nemesis/suite/walks/walk_sampler.hpp"
#include "order/rare_walks.hpp"
#include "suite_planner.hpp"

namespace faultline::campaign {

inline constexpr const char* walks_stage = "walks";

// What the walks of a hunt have done, by the name of a step.
struct WalkTally {
  std::uint64_t walks = 0;
  std::map<std::string, std::uint64_t> taken = {};
  std::map<std::string, std::string> lacks = {};

  void merge(const WalkTally& other);
};

class WalkPlanner {
 public:
  // REQUIRES: the tally outlives it.
  WalkPlanner(SuiteOffer offer, WalkTally& tally);

  // False unless the system is a Raft that the steps can steer. That may show only in its first runs.
  [[nodiscard]] bool has_next() const;
  // The batch has no cases. REQUIRES: has_next().
  SuiteBatch next(std::uint64_t seed);
  void learn(const SuiteBatch& batch, const SuiteRun& run);
  // Many a Raft counts votes only when a reply comes, and nobody promised that it runs alone. Returns true if the batch
  // was such a try, which is then not repeated.
  bool give_up_single_node(const SuiteBatch& batch);

 private:
  // The walks in which one finding came.
  struct Harmed {
    std::size_t walks = 0;
    std::set<std::string> groups = {};  // of the steps; those that all of them had
  };

  [[nodiscard]] double share_of_failed_runs() const;
  std::set<std::string> sample_avoided_groups(Rng& rng) const;
  void learn_finding(const SuiteRun& run);
  Options sample_settings(Rng& rng) const;
  suite::WalkSpace sample_space(const Options& settings, Rng& rng) const;
  [[nodiscard]] ComposedEpisode with_compaction(ComposedEpisode episode) const;
  ComposedEpisode sample_episode(const suite::WalkSpace& space, std::size_t nodes, Rng& rng);
  // Empty if no walk that has led to a rare situation can be played with these settings.
  std::optional<ComposedEpisode> vary_rare_walk(const suite::WalkSpace& space, const Options& settings, Rng& rng);

  const SuiteOffer offer_;
  WalkTally& tally_;
  suite::WalkSampler sampler_;
  RareWalks rare_;
  std::vector<std::size_t> sizes_;  // each as often as its weight
  std::vector<ChosenVariant> scripts_;
  std::map<Options, Duration> elections_;  // by the options of a batch
  std::map<std::string, Harmed> harmed_;   // by the id of a finding
  std::size_t runs_ = 0, failed_runs_ = 0, futile_runs_ = 0;
};

}  // namespace faultline::campaign
