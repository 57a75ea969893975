// SuitePlanner decides which cases each next cluster plays, and what a run has shown of them. Pure.
//
// A case passes only if it was reached and audited in a run that was checked and has no finding. A finding is laid to the
// case that was being played, which is then repeated alone. The other cases of that run go to a new cluster.
#pragma once

#include <faultline/schedule.hpp>

#include "adapters/campaign/ledger/tally.hpp"
#include "nemesis/episodes/situations.hpp"
#include "suite_cases.hpp"

namespace faultline::campaign {

// How often a case is played on a cluster that it has to itself.
inline constexpr std::size_t rounds_alone = 3;

inline constexpr const char* suite_stage = "suite";

// The work of one cluster.
struct SuiteBatch {
  std::vector<std::size_t> cases;  // the index of each episode's case
  Schedule schedule = {};
  Options options = {};   // for `run`, beside the user's and the schedule
  Duration time_limit{};  // The run ends earlier, with its last episode.
};

struct SuiteRun {
  Record record;
  std::vector<Sighting> sightings = {};
  std::vector<composed::EpisodeRecord> episodes = {};
  std::string directory = {};
};

class SuitePlanner {
 public:
  // A failed case is run `repeats` times alone. REQUIRES: `cases` outlives the planner.
  SuitePlanner(SuiteCases& cases, std::size_t repeats);

  // While batches are running, their results may call for further ones.
  [[nodiscard]] bool has_next() const;
  // `clusters` run side by side, and share the last cases. REQUIRES: has_next().
  SuiteBatch next(std::size_t clusters, std::uint64_t seed);
  void learn(const SuiteBatch& batch, const SuiteRun& run);

  // The number of cases that need another run, or are in one.
  [[nodiscard]] std::size_t cases_left() const;

 private:
  [[nodiscard]] std::size_t repeats_owed(const SuiteCase& failed) const;
  // By case, with the runs that have begun.
  [[nodiscard]] std::vector<std::size_t> runs_owed() const;
  // The repeats of failures come first, and further tries last.
  [[nodiscard]] std::vector<std::size_t> waiting_cases() const;
  [[nodiscard]] std::vector<std::size_t> choose_cases(std::size_t clusters) const;
  void learn_whether_testable(const SuiteRun& run);
  void replace_final_power_losses(const SuiteCase& failed);
  void learn_failure(const SuiteBatch& batch, const SuiteRun& run);

  SuiteCases& cases_;
  const std::size_t repeats_;
  std::vector<std::size_t> running_;                    // by case
  std::map<Options, std::vector<Duration>> elections_;  // by settings, sorted
  bool is_testable_ = false;                            // A test has taken a step.
  std::string common_lack_;                             // why no test could begin, until one does
};

}  // namespace faultline::campaign
