// LiveShrinker searches for fewer and simpler faults under which a live run has the same finding.
//
// A run takes seconds and fails only by chance, so the order of the candidates decides how far a short budget gets:
//   1. the faults after the finding are dropped, which costs no run;
//   2. the recorded faults; then the likely causes (FaultTimeline::suspects), each repeated within one run;
//   3. delta debugging on the best so far;
//   4. the best one is replayed for its rate, which confirming a fix needs;
//   5. its power losses are tried on ext4, and each sampled parameter is reset, to see which of them matter;
//   6. the remaining time refines the rate.
// One recurrence is proof, so a smaller candidate that fails once is taken. A deterministic run repeats exactly, and gets
// only step 3, on its whole schedule. For composed episodes, shrink_episodes() replaces steps 2 and 3.
// One thread.
#pragma once

#include "adapters/platform/progress.hpp"
#include "trials.hpp"

namespace faultline::triage {

// Its faults, or its composed episodes.
inline std::size_t size_of(const Schedule& schedule) { return schedule.decisions.size() + schedule.episodes.size(); }

struct ShrinkBudget {
  Duration time{};
  std::size_t candidates = 0;
  std::size_t at_once = 1;
};

struct ShrunkFinding {
  std::optional<Reproducer> best;  // with its rate; empty if the finding did not recur
  Schedule injected;               // the faults before the finding in the run that was kept
  bool is_minimal = false;
  std::vector<std::string> parameters;  // NAME=VALUE: with the default, it did not recur
  std::size_t runs = 0;
  std::size_t decided = 0;  // the runs that had a verdict
  std::string why_undecided;
  std::vector<std::pair<Finding, std::filesystem::path>> others;  // other causes, each with a run that shows it
};

class LiveShrinker {
 public:
  // The smallest failing run is kept in OUT/shrunk, and those with other causes in OUT/other-N.
  // REQUIRES: `original` has one finding, and `timeline` is of its run.
  LiveShrinker(Reproducer original, FaultTimeline timeline, ShrinkBudget budget, std::filesystem::path out,
               Progress& console);

  Result<ShrunkFinding> run();

 private:
  using Faults = FaultTimeline::Faults;
  struct Candidate {
    Faults faults;
    Reproducer reproducer;
    std::size_t runs = 0;
    bool is_as_recorded = false;
    std::size_t spare_runs = 0;  // for those that stopped at another finding, or recurred with another cause
    bool has_failed = false;     // in a way that lets it become the best
    Episodes passed = {};        // in its last run without a finding
  };

  Candidate& candidate_for(const Faults& faults);
  void start(Candidate& candidate);
  [[nodiscard]] bool accepts_other_cause(const Candidate& candidate) const;
  void count(const Trial& trial);
  void keep_if_smaller(const Trial& trial, bool is_first);
  // Runs each candidate that is smaller than the best, until it recurs or has run `attempts` times.
  void try_each(const std::vector<Candidate*>& candidates, std::size_t attempts);

  void search_likely();
  void search_seed();
  std::optional<EpisodeTrial> play(const Episodes& episodes, std::size_t rounds);
  std::optional<EpisodeTrial> screen(const Episodes& episodes);
  void add_screened(EpisodeTrial& sum, const Trial& trial) const;
  void search_episodes();
  void minimise(bool simplifies);
  void measure(RateGoal goal);
  void find_single_round();
  void try_disk_images();
  void reset_parameters();
  // Runs a variant of the best candidate until it recurs.
  Recurrence try_variant(const Reproducer& variant, std::size_t attempts, bool keeps_run);

  [[nodiscard]] bool is_exact() const { return original_.run.deterministic(); }
  [[nodiscard]] bool is_past(double share_of_time) const;
  [[nodiscard]] bool is_search_over() const;
  // How often a candidate must miss before it is rejected.
  [[nodiscard]] std::size_t attempts() const;

  Reproducer original_;
  const FaultTimeline timeline_;
  const ShrinkBudget budget_;
  const std::filesystem::path out_;
  Progress& console_;
  Stopwatch watch_;
  std::list<Candidate> candidates_;
  Candidate* best_ = nullptr;
  bool takes_simpler_ = false;  // a candidate with as many faults as the best replaces it
  bool has_kept_own_cause_ = false;
  std::size_t tried_ = 0;  // candidates
  std::optional<Error> failure_;
  ShrunkFinding result_;
  Trials trials_;
};

}  // namespace faultline::triage
