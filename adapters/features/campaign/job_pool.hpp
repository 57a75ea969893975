// JobPool runs child processes side by side for campaigns, hunts, shrinking and replays. It polls them, enforces their
// time limits, passes interrupts on and checks the disk. Its owner decides what runs and how many:
//
//   do { start what fits; } while (pool.wait());
//
// One thread.
#pragma once

#include <functional>
#include <list>

#include "timed_child.hpp"

namespace faultline::campaign {

// Why a pool takes no more jobs.
struct PoolEnd {
  bool interrupted = false;
  std::string stopped;           // a sentence for the report; empty while the pool takes jobs
  std::optional<Error> failure;  // of the harness itself, such as a full disk
};

struct EndedJob {
  const TimedChild& child;
  ChildEnd end;
  double cpu_seconds = 0;  // of the child and of all that it waited for
};

class JobPool {
 public:
  // It is called once for every job that was started, also for one that was stopped. It may start further jobs.
  using Then = std::function<void(const EndedJob&)>;

  // Creates the directory, which gets the job's output. Returns false if the pool has stopped, or fails now.
  bool start(ChildCommand command, const std::filesystem::path& directory, ChildLimit limit, Then then);
  bool start(ChildCommand command, const std::filesystem::path& directory, Duration limit, Then then) {
    return start(std::move(command), directory, ChildLimit{limit}, std::move(then));
  }
  // Waits for a moment, and finishes the jobs that have ended. Returns false if there was no job to wait for.
  bool wait();

  // Waits until no job of an earlier process has this directory for its output. Returns false if the pool has stopped.
  bool wait_for_orphan(const std::filesystem::path& directory);

  // A run that breaks on a full disk says nothing about the system, so the pool fails if less space is free.
  bool require_space(const std::filesystem::path& directory, std::uint64_t bytes);
  // Stops all jobs, and takes no more. The first error is kept.
  void fail_with(Error error);
  // The same without an error, once the results of the running jobs are no longer needed.
  void finish();
  // Asks the running jobs to end; the pool still takes new ones.
  void cancel_running() const;

  [[nodiscard]] std::size_t running() const { return jobs_.size(); }
  [[nodiscard]] bool has_stopped() const { return !end_.stopped.empty(); }
  [[nodiscard]] const PoolEnd& end() const { return end_; }

 private:
  struct Job {
    TimedChild child;
    Then then;
  };

  void pass_on_interrupts();

  std::list<Job> jobs_;
  int interrupts_seen_ = 0;
  PoolEnd end_;
};

// A command of this program that prints only its result, as JSON.
ChildCommand own_command(std::vector<std::string> words);

}  // namespace faultline::campaign
