// The engine of a campaign: starts runs, as many at once as the budget says, looks after them, and writes down what each showed.
//
// Every run is a child process in a folder of its own (process.hpp), and goes through the same steps: the run, again if the harness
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
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapters/platform/progress.hpp"
#include "adapters/platform/system.hpp"
#include "folder.hpp"
#include "ledger/improving.hpp"
#include "ledger/matrix.hpp"
#include "ledger/record.hpp"
#include "ledger/shard.hpp"
#include "timed_child.hpp"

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
  // Writes the pages of what is done and of failures that are proved but not yet in results.jsonl, in order of the matrix.
  using Publish = std::function<void(const std::vector<Record>& proved)>;

  CampaignEngine(const Matrix& matrix, const Shard& shard, CampaignFolder& folder, const Pace& pace, Progress& console,
                 Publish publish);

  struct End {
    bool interrupted = false;
    std::string stopped;           // why not all runs were done
    std::optional<Error> failure;  // of the harness itself: a full disk
    std::vector<Record> proved;    // failures that were still being made smaller, in order of the matrix
  };
  End run();

 private:
  enum class Step : std::uint8_t { run, shrink, faults, version };
  struct Job {
    const RunSpec* spec = nullptr;
    Step step = Step::run;
    std::size_t attempt = 1;
    std::filesystem::path folder;  // of this attempt
    std::optional<TimedChild> child;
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
  bool is_full(const RunSpec& spec);
  bool begin(const RunSpec& spec);
  bool start(Job& job, const std::string& program, std::vector<std::string> words, const std::string& path_first,
             Duration limit);
  bool start_run(Job& job);
  // What comes after a step; true if the job goes on.
  bool go_on(Job& job, const ChildEnd& end);
  bool after_run(Job& job, const ChildEnd& end);
  bool after_shrink(Job& job);
  bool after_faults(Job& job);
  bool try_again(Job& job);
  bool begin_shrink(Job& job);
  bool begin_faults(Job& job);
  bool begin_version(Job& job);
  bool start_version(Job& job);
  bool after_version(Job& job, const ChildEnd& end);
  void finish(Job& job);
  void keep(Job& job);
  // A live failure may never come again: it is on the disk before it is made smaller, and a campaign that goes on begins with that.
  void remember(const Job& job);
  bool recall(Job& job);
  void forget(const Job& job);
  void tell_failure(const Job& job);
  [[nodiscard]] std::vector<Record> proved() const;
  void publish();
  // What making failures smaller may still take.
  [[nodiscard]] Duration time_to_improve() const;
  void fail_with(Error error);
  void tell();
  void stop_children();
  [[nodiscard]] bool room() const;

  const Matrix& matrix_;
  CampaignFolder& folder_;
  Progress& console_;
  Publish publish_;
  Parallel parallel_;
  ImprovingTime improving_;
  Stopwatch watch_;
  std::deque<const RunSpec*> live_, simulated_;
  std::list<Job> jobs_;
  std::size_t running_live_ = 0, of_all_ = 0, failed_ = 0;
  Mean mean_live_, mean_simulated_;
  Pace pace_;
  std::uint64_t kept_bytes_ = 0, working_bytes_ = 0;
  std::string program_;
  int told_interrupts_ = 0;
  std::set<std::string> told_;  // kinds of failures
  bool has_news_ = false;       // that are not on the page
  Duration page_written_{}, next_page_{};
  End end_;
};

inline double seconds_of(Duration duration) { return std::chrono::duration<double>(duration).count(); }

}  // namespace faultline::campaign
