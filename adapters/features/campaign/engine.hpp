// The engine of a campaign: starts runs, as many at once as the budget says, looks after them, and writes down what each showed.
//
// Every run is a job of a JobPool, in a folder of its own, and goes through the same steps: the run, again if the harness
// could not finish it (a violation is never tried again), shrinking if it failed, the search for the first failing version if there are
// several; then its line in results.jsonl. A failure is told when it is proved, before all that makes it smaller, which takes at most half
// of the campaign (ledger/improving.hpp). Order of starting: as in the matrix, live runs first, since they take longest. Nothing is kept in
// memory of a run that is done.
//
// One thread. Time is this machine's; what is found does not depend on it, but for what does not fit into a budget.
#pragma once

#include <faultline/result.hpp>

#include <deque>
#include <functional>
#include <list>
#include <set>
#include <string>

#include "adapters/platform/progress.hpp"
#include "adapters/platform/system.hpp"
#include "folder.hpp"
#include "ledger/improving.hpp"
#include "ledger/matrix.hpp"
#include "ledger/record.hpp"
#include "ledger/shard.hpp"
#include "ledger/tally.hpp"
#include "retention.hpp"
#include "run_job.hpp"

namespace faultline::campaign {

// Seconds one run takes, and the bytes it needs while it runs and after it passed.
struct RunEstimate {
  double seconds = 0;
  std::uint64_t working_bytes = 0, kept_bytes = 0;
};
// Seconds per run of earlier campaigns; 0: not known.
struct Pace {
  double simulated = 0, beside_live = 0;  // beside_live: what a live run takes besides its time limit
};
RunEstimate estimate_of(const Matrix& matrix, const RunSpec& run, const Pace& pace);

struct CampaignEstimate {
  std::size_t live = 0, simulated = 0;
  double seconds = 0;
  std::uint64_t working_bytes = 0, kept_bytes = 0;
};
// Of the runs that are not done.
CampaignEstimate estimate_campaign(const Matrix& matrix, const Shard& shard, const CampaignFolder* folder,
                                   const Pace& pace);

struct Parallel {
  std::size_t all = 1, live = 1;
};
Parallel parallel_of(const Budget& budget);

class CampaignEngine {
 public:
  // `publish` writes the pages.
  CampaignEngine(const Matrix& matrix, const Shard& shard, CampaignFolder& folder, const Pace& pace, Progress& console,
                 std::function<void()> publish);

  PoolEnd run();

 private:
  enum class Step : std::uint8_t { run, shrink, faults, version };
  struct Job {
    const RunSpec* spec = nullptr;
    Step step = Step::run;
    std::filesystem::path folder;  // of the last attempt
    Duration began{};
    Duration allowed{};  // to improve a failure, in this step
    Record record;
    std::string directory;                     // the run's, absolute or as the user would name it
    std::size_t low = 0, high = 0, probe = 0;  // versions: the first failing one is in [low, high]
    std::uint64_t began_ms = 0;
  };

  // Of the runs that are done, for the time that the others will take; an estimate until there are any.
  struct Mean {
    double seconds = 0;
    std::size_t runs = 0;
    [[nodiscard]] double of(const std::deque<const RunSpec*>& left, const Matrix& matrix, const Pace& pace) const;
  };

  void begin_runs();
  void begin(const RunSpec& spec);
  // Starts the job's current step, which improves its failure. This and the following return whether the job continues.
  bool start(Job& job, ChildCommand command, Duration limit);
  bool after_run(Job& job, EndedRun ended);
  bool after_step(Job& job, const EndedJob& ended);
  bool after_shrink(Job& job, const std::string& printed);
  bool begin_shrink(Job& job);
  bool begin_faults(Job& job);
  bool begin_version(Job& job);
  bool start_version(Job& job);
  bool after_version(Job& job, const EndedJob& ended);
  // Records and removes the job. After the pool has stopped it stays, and the campaign takes it up when it resumes.
  void finish(Job& job);
  void keep(Job& job);
  void tell_failure(const Job& job);
  void publish();
  // What making failures smaller may still take.
  [[nodiscard]] Duration time_to_improve() const;
  void tell();

  const Matrix& matrix_;
  CampaignFolder& folder_;
  Progress& console_;
  std::function<void()> publish_;
  Parallel parallel_;
  ImprovingTime improving_;
  Stopwatch watch_;
  std::deque<const RunSpec*> live_, simulated_;
  std::list<Job> jobs_;
  std::size_t running_live_ = 0, of_all_ = 0, failed_ = 0;
  Mean mean_live_, mean_simulated_;
  Pace pace_;
  FindingTally tally_;
  Retention retention_;
  std::set<std::string> told_;  // the ids of the findings that were printed
  // Some are not on the page yet. The first page is written at once, so that a killed campaign leaves its junit.xml.
  bool has_news_ = true;
  Duration page_written_{}, next_page_{};
  std::string out_of_time_;  // says so, once the total budget has run out
  JobPool pool_;
};

inline double seconds_of(Duration duration) { return std::chrono::duration<double>(duration).count(); }
inline Duration from_seconds(double seconds) {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds));
}

}  // namespace faultline::campaign
