// HuntPlanner: chooses each next run of a hunt from what the earlier ones showed. Pure.
//
// First the regression tests, a run without faults, one that measures the recovery time, and one with each action.
// Then runs with the preset `hunt`; most compose episodes, with the pairs of parts that are still missing. Once a quarter of
// the budget is spent, some runs repeat an earlier one with a fault aimed at a landmark.
#pragma once

#include "failure_rates.hpp"
#include "hunt_state.hpp"
#include "ledger/record.hpp"
#include "start_settings.hpp"

namespace faultline::campaign {

inline constexpr const char *sampled_stage = "sampled", *aimed_stage = "aimed";

// What the system under test offers.
struct HuntOffer {
  std::vector<std::string> workloads;  // the main one first; never empty
  std::vector<Options> actions = {};   // for each action, the options of a run that performs it
  std::size_t most_at_once = none;     // runs, as its hosts or containers allow
  std::vector<std::pair<std::string, Options>> regressions = {};  // the name and options of each run of a saved finding
  // The time that a majority has to serve again when its leader is cut off. Nothing: there can be no such cut.
  std::optional<Duration> failover_limit = {};
  std::vector<std::string> avoided_groups = {};  // by the description
  SampledValues sampled_values = {};             // of the parameters that the user has not set
};

struct PlannedRun {
  RunSpec spec;  // not in the matrix yet
  std::string stage;
  std::optional<AimedCell> aimed = {};
};

class HuntPlanner {
 public:
  // The references outlive it. The matrix has the runs that are done.
  HuntPlanner(const Matrix& matrix, HuntState& state, const FindingTally& tally, HuntOffer offer);

  PlannedRun next();
  // `landmarks`: the run's landmarks.json, or null.
  void learn(const PlannedRun& run, const Record& record, const Value& landmarks);

  StartSettings& start_settings() { return start_settings_; }

  // The options of a run with the preset, before anything is known.
  static Options sampled_options(const Matrix& matrix, const std::string& workload);

 private:
  [[nodiscard]] std::string sample_workload(Rng& rng) const;
  [[nodiscard]] Options next_sampled(Rng& rng) const;
  [[nodiscard]] bool has_explored() const;
  [[nodiscard]] bool is_time_to_aim(std::uint64_t run_number) const;
  [[nodiscard]] std::string take_owed_group();
  void avoid_frequent_findings(Options& options, Rng& rng) const;

  const Matrix& matrix_;
  HuntState& state_;
  const FindingTally& tally_;
  const HuntOffer offer_;
  std::deque<std::pair<std::string, Options>> first_runs_;  // by stage; those that are not begun
  FailureRates failure_rates_;                              // of the sampled runs since the hunt began or resumed
  StartSettings start_settings_{offer_.sampled_values};
  std::vector<std::string> owed_groups_;  // the user has named them, and no run has had them alone
};

}  // namespace faultline::campaign
