// SuitePlanner decides which cases each next cluster plays, and what a run has shown of them. Pure.
//
// A case passes only if it was reached and audited in a run that was checked and has no finding. A finding is an incident
// of the case that was being played, and blame.hpp asks for the runs that decide whose it is. The other cases of that
// run go to a new cluster. A case waits for the basics that it needs, and problems.hpp says whether their failure spares it.
// Otherwise the cases are played in the order of order/turns.hpp.
#pragma once

#include <faultline/schedule.hpp>

#include "adapters/features/campaign/ledger/tally.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "nemesis/episode_records.hpp"
#include "order/turns.hpp"
#include "problems.hpp"

namespace faultline::campaign {

// How often a case is played on a cluster that it has to itself.
inline constexpr std::size_t rounds_alone = 3;

inline constexpr const char* suite_stage = "suite";

// The work of one cluster.
struct SuiteBatch {
  std::vector<std::size_t> cases;  // the index of each episode's case
  bool is_control = false;
  bool is_repeat = false;   // of a suspected case
  bool is_recheck = false;  // see compare/rechecks.hpp
  bool avoids_snapshots = false;
  Schedule schedule = {};
  Options options = {};   // for `run`, beside the user's and the schedule
  Duration time_limit{};  // The run ends earlier, with its last episode.
};

struct SuiteRun {
  Record record;
  std::vector<Sighting> sightings = {};
  std::vector<composed::EpisodeRecord> episodes = {};
  std::string directory = {};
  bool was_interrupted = false;  // Only its complete episodes count.
  std::vector<RuleViolation> violations = {};
  std::optional<MessageSummary> messages = {};
  bool is_sound_but_for_rules = false;         // Without the broken rules it would have passed.
  std::set<std::size_t> disturbed_cases = {};  // They get no result, since a restart may have damaged their cluster.
};

// The later findings of a run may follow from the first. REQUIRES: there is one.
const Sighting& first_sighting(const std::vector<Sighting>& sightings);
// The last episode that had taken a step by then. Some findings show only in the check after the run.
std::size_t episode_at(const std::vector<composed::EpisodeRecord>& episodes, Instant time);

class SuitePlanner {
 public:
  // A hunt examines its findings itself, so there a case is not played again after an incident. A night is a hunt
  // whose marks are compared, so it plays repeats and controls as the suite does.
  // REQUIRES: `cases` outlives the planner.
  enum class Use : std::uint8_t { suite, hunt, night };
  SuitePlanner(SuiteCases& cases, Use use, Baseline baseline = {});

  // While batches are running, their results may call for further ones.
  [[nodiscard]] bool has_next() const;
  // Whether the next batch is a recheck on which the verdict depends. It is played even after the budget.
  [[nodiscard]] bool has_decisive_recheck() const;
  // Whether some test still waits for its first turn.
  [[nodiscard]] bool is_in_first_round() const;
  // `clusters` run side by side, and share the last cases. REQUIRES: has_next().
  SuiteBatch next(std::size_t clusters, std::uint64_t seed);
  // Not empty if this run confirms a regression. Its record then gets that, and is identified anew before learn().
  [[nodiscard]] Regression regression_in(const SuiteBatch& batch, const SuiteRun& run) const;
  void learn(const SuiteBatch& batch, const SuiteRun& whole_run);
  // Says why no test can begin; empty if they can.
  void set_common_lack(const std::string& lack);
  // Records why the cases that are still open get no further run.
  void drop_open_cases(reports::DropReason reason);

  // The number of cases that need another run, or are in one.
  [[nodiscard]] std::size_t cases_left() const;
  // Whether no further run is expected to change the test's mark.
  [[nodiscard]] bool is_settled(std::string_view test) const;

 private:
  struct Runs {
    std::size_t plays = 0, controls = 0, rechecks = 0;
    reports::DropReason why_none = {};  // although the case has no result

    std::size_t& of(const SuiteBatch& batch);
  };

  [[nodiscard]] Runs runs_owed(const SuiteCase& one, const Problems& problems) const;
  [[nodiscard]] bool is_open(std::size_t index) const {
    return owed_[index].plays + owed_[index].controls + owed_[index].rechecks > 0;
  }
  [[nodiscard]] bool awaits_recheck(std::size_t index) const {
    return owed_[index].rechecks > running_[index].rechecks;
  }
  void review();
  void avoid_broken_snapshots(const Problems& problems);
  void leave_optional_cases_out();
  [[nodiscard]] bool is_waiting(std::size_t index) const;
  [[nodiscard]] bool is_newly_refused(const SuiteCase& one) const;
  [[nodiscard]] bool is_urgent_suspect(const SuiteCase& one) const;
  // Rechecks come first, then the suspected cases and those that the server has begun to refuse, then earlier failures.
  void order_waiting_cases();
  [[nodiscard]] std::size_t stories_of_a_run(const SuiteCase& first, std::size_t clusters) const;
  [[nodiscard]] std::vector<std::size_t> choose_cases(std::size_t clusters) const;
  void learn_whether_testable(const SuiteRun& run);
  void drop_final_restarts(const std::string& kind);
  // Returns the run without the broken rules that explain no harm, since its cases may still pass.
  SuiteRun learn_violations(const SuiteBatch& batch, SuiteRun run);
  void learn_incident(const SuiteBatch& batch, const SuiteRun& run);
  // Returns whether the run has a finding that was not expected.
  bool learn_findings_met(const SuiteBatch& batch, const SuiteRun& run);
  void learn_results(const SuiteBatch& batch, const SuiteRun& run);

  SuiteCases& cases_;
  const Use use_;
  const Baseline baseline_;
  Turns turns_;
  std::vector<Turn> waiting_;                           // in the order in which they are played
  std::vector<Runs> owed_, running_;                    // by case; the first includes the second
  std::vector<std::size_t> earlier_failures_;           // the cases that have failed before
  std::set<suite::Basic> unsettled_;                    // Cases that need one of these have to wait.
  std::map<Options, std::vector<Duration>> elections_;  // by settings, sorted
  Duration time_of_a_case_ = std::chrono::seconds(3);   // a moving average
  int cases_timed_ = 0;
  bool is_testable_ = false;  // A test has taken a step.
  std::string common_lack_;   // why no test could begin, until one does
};

}  // namespace faultline::campaign
