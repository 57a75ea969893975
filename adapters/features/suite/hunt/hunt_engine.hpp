// HuntEngine: keeps the cores busy with the runs that a HuntPlanner chooses, until the budget is used up.
//
// Every job is a child process of a JobPool. A live run mostly waits, so the number of jobs follows the idle time of
// the cores. A new finding is printed at once and bundled into findings/ID/; it is then shrunk, in at most a quarter
// of the budget, and bundled again (hunt_findings.cpp). One thread.
#pragma once

#include "activity.hpp"
#include "adapters/features/campaign/engine.hpp"
#include "adapters/features/campaign/folder.hpp"
#include "adapters/features/campaign/job_capacity.hpp"
#include "adapters/features/campaign/retention.hpp"
#include "adapters/features/campaign/run_job.hpp"
#include "hunt_directory.hpp"
#include "planner.hpp"

namespace faultline::campaign {

class HuntEngine {
 public:
  // All references outlive it. The matrix gets the directory's runs. `publish` writes the pages.
  // REQUIRES: the matrix has the runs of the folder's earlier records, in their order.
  HuntEngine(Matrix& matrix, HuntState& state, const HuntOffer& offer, CampaignFolder& folder, Progress& console,
             std::function<void()> publish);

  PoolEnd run();

 private:
  // The share of the machine that one shrinking has.
  struct Allowance {
    std::size_t runs_at_once = 1;
    Duration time{};
  };

  [[nodiscard]] Duration spent() const { return spent_before_ + watch_.elapsed(); }
  [[nodiscard]] Duration usual_run() const;
  [[nodiscard]] std::size_t capacity() const { return capacity_.jobs(); }
  [[nodiscard]] double most_jobs_per_core() const;
  void start_next();
  void finish_run(const PlannedRun& planned, EndedRun ended);
  // Stores and counts a run, and keeps or deletes its directory.
  void add_run(const PlannedRun& planned, EndedRun ended);
  void save();
  void show_progress();

  // Announces the new findings of a run. Returns whether the run is now the one to bundle for any finding.
  bool adopt_findings(const Record& record, const std::filesystem::path& directory, const Value& landmarks);
  bool start_bundling();
  void finish_bundling(const std::string& id, const std::string& source, const EndedJob& ended);
  // The ids of the findings that wait to be shrunk, the most urgent first.
  [[nodiscard]] std::vector<std::string> findings_to_shrink() const;
  bool start_shrinking();
  void finish_shrinking(const std::string& id, const std::string& source, const EndedJob& ended);
  // Adds a run of shrinking that had another finding to the hunt's runs, if that finding is new.
  void add_side_finding(const std::filesystem::path& directory);
  // Judges the runs that were in progress when the hunt was stopped or killed, and adds those with a finding.
  void recover_runs();

  Matrix& matrix_;
  HuntState& state_;
  CampaignFolder& folder_;
  Progress& console_;
  const std::function<void()> publish_;
  FindingTally tally_;
  Retention retention_;
  HuntPlanner planner_;
  JobCapacity capacity_;
  const Duration spent_before_;
  Stopwatch watch_;
  std::set<std::string> bundling_;                                // by id
  std::map<std::string, Allowance> shrinking_;                    // by id
  std::set<std::pair<std::string, std::string>> failed_bundles_;  // the id and the run
  double run_seconds_ = 0, run_cpu_seconds_ = 0;                  // of the runs that this process has seen end
  std::size_t runs_ended_ = 0, broken_in_a_row_ = 0;
  Duration next_page_{};
  HuntActivity activity_;
  bool has_news_ = false;
  JobPool pool_;
};

}  // namespace faultline::campaign
