// SuiteEngine runs the batches of a SuitePlanner side by side, until every case has its result. One thread.
#pragma once

#include "adapters/features/campaign/job_capacity.hpp"
#include "adapters/features/campaign/ledger/shard.hpp"
#include "adapters/features/campaign/run_job.hpp"
#include "adapters/features/suite/planning/played_suite.hpp"
#include "adapters/features/suite/planning/suite_planner.hpp"
#include "adapters/platform/progress.hpp"

namespace faultline::campaign {

class SuiteEngine {
 public:
  struct Setup {
    Options options;  // of every run
    std::filesystem::path out;
    std::uint64_t seed = 0;
    std::size_t parallel = 0;           // 0: as many clusters as the cores allow
    Duration budget = Duration::max();  // After it, only rechecks begin, and the other runs end within 30 s.
    Shard shard = {};
    // It is called after each run but the last, with the tests whose results that run has made final.
    std::function<void(const std::vector<std::string_view>&)> on_settled;
  };

  // All references outlive it. The matrix gets the runs, and `played` their cases and failures. REQUIRES: matrix.hunt.
  SuiteEngine(Matrix& matrix, PlayedSuite& played, Setup setup, Progress& console);

  PoolEnd run();
  // After run(): whether the budget has left any case out.
  [[nodiscard]] bool has_run_out_of_time() const { return !pool_.has_stopped() && planner_.cases_left() > 0; }

 private:
  // Negative once it has run out; empty if the batch has no budget.
  [[nodiscard]] std::optional<Duration> budget_left_for(const SuiteBatch& batch) const;
  void start_next();
  void finish_run(const RunSpec& spec, const SuiteBatch& batch, EndedRun ended);
  void remove_run(const RunSpec& spec);
  void announce_results();
  void show_progress();

  Matrix& matrix_;
  PlayedSuite& played_;
  SuiteCases& cases_;
  FindingTally tally_;
  const Setup setup_;
  Progress& console_;
  SuitePlanner planner_;
  const std::string began_ = utc_compact();  // It keeps the runs apart from earlier ones in the same directory.
  std::size_t runs_begun_ = 0, broken_in_a_row_ = 0, undecided_kept_ = 0;
  std::set<std::string_view> settled_;  // the names of tests
  std::set<std::string> broken_rules_;  // The first run of each is kept, even if it has no finding.
  std::vector<std::string> schedules_;  // their files
  JobCapacity capacity_;
  Stopwatch watch_;
  JobPool pool_;
};

}  // namespace faultline::campaign
