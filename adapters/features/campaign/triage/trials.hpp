// Trials: the loop that runs Reproducers, for replaying, shrinking and confirming a fix.
//
// A run that was refused, broke or tested nothing is no evidence that a finding is absent, and is reported as such. Once
// a run has stopped at another finding, the later ones go to their end. One thread.
#pragma once

#include "adapters/features/campaign/job_pool.hpp"
#include "reports/outcome.hpp"
#include "reproducer.hpp"

namespace faultline::triage {

struct Trial {
  enum class Kind : std::uint8_t {
    recurred,
    missed,     // it had a verdict, and perhaps other findings
    undecided,  // it tested nothing, its check did not finish, or it stopped at another finding
    broken      // it was refused, or the system did not start
  };
  Kind kind = Kind::broken;
  RunOutcome outcome;
  std::string why;  // it is undecided or broken

  [[nodiscard]] bool stopped_at_another_finding() const { return kind == Kind::undecided && !outcome.findings.empty(); }
};

// Performs a run in this process, where the user sees it and can answer its questions. It reports the outcome, unless
// the run is interrupted or breaks.
using ReportOutcome = std::function<void(const RunOutcome&)>;
using WatchedRun = std::function<void(const Reproducer&, const ReportOutcome&)>;

class Trials {
 public:
  // Side by side, each in a process of its own. `scratch` is created, and removed in the end with the run directories.
  explicit Trials(std::filesystem::path scratch) : scratch_(std::move(scratch)) {}
  // One after the other, until one reports no outcome.
  explicit Trials(WatchedRun watched) : watched_(std::move(watched)) {}
  ~Trials();
  Trials(const Trials&) = delete;
  Trials& operator=(const Trials&) = delete;

  // `then` is not called for a run that was cancelled or interrupted before it found anything.
  void start(Reproducer reproducer, std::function<void(const Trial&)> then);
  // Waits for all runs, and cancels them as soon as `is_enough` says so. `start_more` is called between the waits.
  void finish(const std::function<bool()>& is_enough, const std::function<void()>& start_more = {});

  [[nodiscard]] std::size_t running() const { return pool_.running(); }
  [[nodiscard]] bool has_stopped() const { return pool_.has_stopped(); }
  [[nodiscard]] const std::optional<Error>& failure() const { return pool_.end().failure; }

 private:
  void start_process(const Reproducer& reproducer, ReportOutcome report);

  std::filesystem::path scratch_;
  WatchedRun watched_;
  std::size_t started_ = 0;
  bool is_cancelling_ = false, keeps_going_ = false, has_reported_ = false;
  campaign::JobPool pool_;
};

// Copies the directory of a trial to `to`, which it replaces, and writes its pages anew for that place and about
// the finding with the cause `focus`.
Result<void> keep_trial(const Trial& trial, const std::filesystem::path& to, const std::string& focus);

}  // namespace faultline::triage
