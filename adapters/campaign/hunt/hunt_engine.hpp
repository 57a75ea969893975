// HuntEngine: keeps the cores busy with the runs that a HuntPlanner chooses, until the budget is used up.
//
// Every job is a child process. A new finding is printed at once and bundled into findings/ID/; it is then shrunk, in at
// most a fifth of the budget, and bundled again. A live run mostly waits, so the number of jobs follows the CPU time that
// runs have taken. One thread.
#pragma once

#include <list>

#include "hunt_directory.hpp"
#include "planner.hpp"

namespace faultline::campaign {

class HuntEngine {
 public:
  // All references outlive it. `publish` writes the pages.
  HuntEngine(Matrix& matrix, HuntState& state, const HuntOffer& offer, CampaignFolder& folder, Progress& console,
             std::function<void()> publish);

  CampaignEngine::End run();

 private:
  enum class Task : std::uint8_t { run, bundle, shrink };
  struct Job {
    Task task;
    std::filesystem::path directory;
    TimedChild child;
    PlannedRun planned = {};   // of a run
    std::string earlier = {};  // why its first attempt broke
    std::string finding = {};  // the id, of the other tasks
    Duration allowed = {};     // to shrink
  };

  [[nodiscard]] Duration spent() const { return spent_before_ + watch_.elapsed(); }
  [[nodiscard]] std::size_t capacity() const;
  [[nodiscard]] bool is_busy_with(const std::string& finding) const;
  void start_next();
  bool start_bundling();
  bool start_shrinking();
  void start_run(PlannedRun planned, std::string earlier);
  // Null after a failure.
  Job* start(Task task, const std::filesystem::path& directory, std::vector<std::string> words, Duration limit);
  void finish(const Job& job, const ChildEnd& end);
  void finish_run(const Job& job, const ChildEnd& end, double cpu_seconds);
  void finish_bundling(const Job& job, const ChildEnd& end);
  [[nodiscard]] bool is_worth_keeping(const Record& record);
  void save();
  void fail_with(Error error);
  void show_progress();

  Matrix& matrix_;
  HuntState& state_;
  CampaignFolder& folder_;
  Progress& console_;
  const std::function<void()> publish_;
  HuntPlanner planner_;
  const std::size_t most_at_once_;
  const Duration spent_before_;
  Stopwatch watch_;
  std::list<Job> jobs_;
  std::set<std::string> not_bundled_;  // findings that could not be
  double children_cpu_seconds_ = 0;
  double run_seconds_ = 0, run_cpu_seconds_ = 0;  // of the runs that this process has seen end
  std::size_t runs_ended_ = 0, broken_in_a_row_ = 0, undecided_kept_ = 0;
  std::uint64_t kept_bytes_ = 0;
  Duration next_start_{}, next_page_{};
  bool has_news_ = false;
  CampaignEngine::End end_;
};

}  // namespace faultline::campaign
