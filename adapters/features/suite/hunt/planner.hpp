// HuntPlanner: chooses each next run of a hunt from what the earlier ones showed. Pure.
//
// First the regression tests, a run of composed episodes with the usual settings, which times a failover, short runs on
// one key without faults, and one for each action that no episode may have. Then runs with sampled settings: most play
// composed episodes, and the others patterns.
// A Raft gets one variant of each test of the suite instead. Then a third of its runs are walks, and all of them once the
// other variants have been played.
// A run lasts several times as long as its cluster takes to start, and in a long hunt one cluster grows old.
#pragma once

#include "adapters/features/campaign/ledger/record.hpp"
#include "adapters/features/suite/planning/suite_planner.hpp"
#include "hunt_state.hpp"
#include "start_settings.hpp"

namespace faultline::campaign {

inline constexpr const char *usual_stage = "usual settings", *episodes_stage = "episodes", *sampled_stage = "sampled",
                            *slow_failover_stage = "slow failover", *old_cluster_stage = "old cluster",
                            *contention_stage = "contention";

// What the system under test offers.
struct HuntOffer {
  std::vector<std::string> workloads;                             // the main one first; never empty
  std::vector<std::string> delicate_actions = {};                 // see NamedAction
  std::size_t most_at_once = none;                                // runs, as its hosts or containers allow
  std::vector<std::pair<std::string, Options>> regressions = {};  // the name and options of each run of a saved finding
  Duration longest_failover{};                                    // that an episode waits for
  std::size_t usual_nodes = 3;
  std::optional<std::uint64_t> most_episodes = {};  // a budget beside the time
  std::vector<std::string> avoided_groups = {};     // by the description
  SampledValues sampled_values = {};                // of the parameters that the user has not set
  Duration recovery_limit{};
  SuiteCases suite = {};
  Options suite_options = {};  // of the runs that play it
  SuiteOffer to_walks = {.lack = "the system is no Raft"};
  bool is_night = false;  // see SuitePlanner::Use
};

struct PlannedRun {
  RunSpec spec;  // not in the matrix yet
  std::string stage;
  std::optional<SuiteBatch> tests = {};  // or walks
  std::uint64_t episodes = 0;            // the most that it plays
  Duration lasts{};                      // if the planner has chosen it
};

// The options of the hunt's run with the default faults of `faultline run`, if it makes one.
std::optional<Options> run_with_skew(const Matrix& matrix, const HuntOffer& offer);

class HuntPlanner {
 public:
  // The references outlive it. The matrix has the runs that are done.
  HuntPlanner(const Matrix& matrix, HuntState& state, const FindingTally& tally, HuntOffer offer);

  // Whether another run fits into the budget, of which so much time is left.
  [[nodiscard]] bool has_next(Duration left) const;
  PlannedRun next(Duration left);
  // `landmarks`: the run's landmarks.json, or null.
  void learn(const PlannedRun& run, const Record& record, const Value& landmarks);
  // Without a probe for roles, one run of tests has to show that the messages are a Raft's. Until then no other begins.
  void learn_roles(const SuiteRun& run);
  [[nodiscard]] bool lacks_roles() const { return roles_ == Roles::hidden; }

  // The time that a run needs beside its faults. Until one has ended, the least that it can be.
  [[nodiscard]] Duration overhead(Duration left) const;

  StartSettings& start_settings() { return start_settings_; }
  SuitePlanner& suite() { return suite_; }
  [[nodiscard]] bool has_untried_tests() const { return suite_.is_in_first_round(); }
  WalkPlanner& walks() { return walks_; }

  // The options of a run with the preset, before anything is known.
  static Options sampled_options(const Matrix& matrix, const std::string& workload);

 private:
  enum class Roles : std::uint8_t { untried, being_tried, visible, hidden };

  [[nodiscard]] std::string sample_workload(Rng& rng) const;
  [[nodiscard]] std::string take_workload(Rng& rng);
  [[nodiscard]] Duration election_time() const;
  [[nodiscard]] Options usual_options();
  void sample_run(PlannedRun& run, Duration left, Rng& rng);
  [[nodiscard]] const char* scripted_stage(std::uint64_t number, Duration left) const;
  void plan_tests(PlannedRun& run, Duration left);
  void limit_run(PlannedRun& run, Duration left);
  [[nodiscard]] bool wants_old_cluster(Duration left) const;
  [[nodiscard]] bool has_explored() const;
  [[nodiscard]] std::string take_owed_group();
  void avoid_frequent_findings(Options& options, Rng& rng) const;

  const Matrix& matrix_;
  HuntState& state_;
  const FindingTally& tally_;
  const HuntOffer offer_;
  SuitePlanner suite_;
  WalkPlanner walks_{offer_.to_walks, state_.walks};
  Roles roles_ = offer_.to_walks.hides_roles ? Roles::untried : Roles::visible;
  std::deque<std::pair<std::string, Options>> first_runs_;  // by stage; those that are not begun
  std::uint64_t episodes_in_flight_ = 0;                    // at most
  StartSettings start_settings_{offer_.sampled_values};
  std::vector<std::string> owed_groups_;   // the user has named them, and no run has had them alone
  std::deque<std::string> due_workloads_;  // Last night did not run them. The one that ran longest ago is first.
  std::optional<Duration> first_left_, overhead_;
  bool has_old_cluster_ = false;  // it is running, or has reached its age
};

}  // namespace faultline::campaign
