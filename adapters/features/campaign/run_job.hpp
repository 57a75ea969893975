// One run of a campaign or hunt as a job of a JobPool, with its retries.
//
// A finding is final. However an attempt ends, by an overrun, a signal or the death of its campaign, it is judged on what it
// recorded. It is repeated or deleted only once that is known to have no finding. Each attempt has a directory of its own,
// runs/ID/N, so the logs of a broken one remain.
#pragma once

#include <chrono>
#include <optional>

#include "job_pool.hpp"
#include "ledger/record.hpp"

namespace faultline::campaign {

inline constexpr Duration time_after_deadline = std::chrono::seconds(9);

struct EndedRun {
  Record record;
  std::filesystem::path attempt;    // the directory of the last attempt
  std::filesystem::path directory;  // the run directory below it; empty if the run made none
  bool has_met_deadline = false;    // It was interrupted then, or had no time for another attempt.
};

struct RunJob {
  RunSpec spec;
  std::filesystem::path campaign;        // the directory that holds runs/
  std::size_t at_once = 1;               // how many runs share the machine's memory
  std::uint64_t disk_bytes = 0;          // that must be free
  bool retries_late_run = true;          // one that exceeded budget.run
  Duration extra_time{};                 // beside budget.run
  bool reports_interrupted_run = false;  // to `then`, as a broken one
  // A run is interrupted then, is not tried again, and has ended within `time_after_deadline`.
  std::optional<std::chrono::steady_clock::time_point> deadline = {};
  // It is not called for a run that the pool has stopped, unless that run had already found something.
  std::function<void(EndedRun)> then;
};

// Judges the attempts that an earlier process has left, and starts the run unless one of them decides it. `then` may be
// called before this returns. REQUIRES: `matrix` outlives the job.
void start_run(JobPool& pool, const Matrix& matrix, const RunJob& job);
// The same without starting it: if no attempt decides the run, they are deleted, and `then` is not called.
void recover_run(JobPool& pool, const Matrix& matrix, const RunJob& job);

}  // namespace faultline::campaign
