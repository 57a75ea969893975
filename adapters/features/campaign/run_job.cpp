#include "run_job.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/spelling.hpp"
#include "attempt.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

ChildCommand command_for(const Matrix& matrix, const RunJob& job, const fs::path& out) {
  std::vector<std::string> words = child_command(matrix, job.spec);
  words.insert(words.end(), {"--out", out.string()});
  if (!matrix.simulated(job.spec) && !job.spec.options.contains("memory-limit")) {
    const std::uint64_t mebibytes = std::max<std::uint64_t>(64, (default_memory_limit() / job.at_once) >> 20);
    words.insert(words.end(), {"--memory-limit", fmt::format("{}MiB", mebibytes)});
  }
  ChildCommand command = own_command(std::move(words));
  if (matrix.simulated(job.spec)) command.death_signal = SIGKILL;
  return command;
}

bool is_past_deadline(const RunJob& job) { return job.deadline && std::chrono::steady_clock::now() >= *job.deadline; }

ChildLimit limit_of(const Matrix& matrix, const RunJob& job) {
  const Duration usual = matrix.budget.run + job.extra_time;
  if (!job.deadline) return {usual};
  const Duration left = *job.deadline - std::chrono::steady_clock::now();
  return left < usual ? ChildLimit{left, time_after_deadline * 2 / 3} : ChildLimit{usual};
}

// `so_far` is what the earlier attempts have measured.
Record record_of(const Matrix& matrix, const RunJob& job, const EndedJob& ended, const Measured& so_far) {
  const RunSpec& run = job.spec;
  Record record = read_outcome(matrix, run, ended.end.exit_code, ended.child.printed());
  if (record.outcome == Outcome::invalid) {
    if (run.options.contains("system")) record.measured.system = path_from_here(run.options.at("system"));
  } else if (ended.child.was_late() && !is_past_deadline(job)) {
    record.outcome = Outcome::broken;
    record.sentence = fmt::format("it took longer than {} (budget.run)", to_text(matrix.budget.run));
  } else if (ended.end.signal != 0) {
    record.outcome = Outcome::broken;
    record.sentence = fmt::format("it was killed by signal {}", ended.end.signal);
  } else if (record.printed_nothing && !ended.child.errors().empty()) {
    record.sentence += ": " + clip(ended.child.errors(), 400);
  }
  Measured& measured = record.measured;
  measured.seconds = std::chrono::duration<double>(ended.child.elapsed()).count();
  measured.cpu_seconds = so_far.cpu_seconds + ended.cpu_seconds;
  measured.attempts = so_far.attempts + 1;
  measured.earlier = so_far.earlier;
  measured.began_ms = so_far.began_ms;
  measured.ended_ms = now_ms();
  return record;
}

// Where the check of a broken attempt prints.
fs::path check_directory_of(const fs::path& attempt) { return attempt / "check"; }

// An attempt that was broken off has checked its history only briefly, or not at all, so `report` does that now.
void judge_attempt(JobPool& pool, const Matrix& matrix, const RunJob& job, const fs::path& attempt,
                   const std::function<void(RecordedAttempt)>& then) {
  constexpr Duration usual_check = std::chrono::minutes(2);
  RecordedAttempt recorded = read_attempt(matrix, job.spec, attempt);
  const auto read_again = [&matrix, spec = job.spec, attempt, then](const EndedJob&) {
    then(read_attempt(matrix, spec, attempt));
  };
  const bool is_being_checked =
      recorded.is_unchecked && pool.start(own_command({"report", recorded.run.string()}), check_directory_of(attempt),
                                          matrix.budget.run + usual_check, read_again);
  if (!is_being_checked) then(std::move(recorded));
}

void report_run(const RunJob& job, EndedRun ended) {
  std::error_code no_link;
  fs::remove(ended.attempt / "latest", no_link);  // a link is of no use in an artifact store
  ended.directory = ended.record.printed_directory;
  job.then(std::move(ended));
}

void start_attempt(JobPool& pool, const Matrix& matrix, const RunJob& job, const Measured& so_far);

// Reports the run, repeats it, or leaves it to the process that resumes.
void settle_attempt(JobPool& pool, const Matrix& matrix, const RunJob& job, EndedRun ended, bool may_succeed,
                    RecordedAttempt recorded) {
  Record& record = ended.record;
  if (recorded.failure) {
    Measured& measured = record.measured;
    const Measured& of_verdict = recorded.failure->measured;
    measured.system = of_verdict.system;
    measured.seed = of_verdict.seed;
    measured.seconds_check = of_verdict.seconds_check;
    measured.peak_rss_bytes = of_verdict.peak_rss_bytes;
    recorded.failure->measured = measured;
    record = std::move(*recorded.failure);
  }
  if (record.outcome == Outcome::invalid) return report_run(job, std::move(ended));
  const bool is_broken = record.outcome == Outcome::broken;
  if (is_broken) pool.require_space(job.campaign, job.disk_bytes);
  const bool is_wanted = job.reports_interrupted_run && pool.end().interrupted && !pool.end().failure;
  if (pool.has_stopped() && !is_wanted) {
    // The earlier attempts of a simulated run may have a finding.
    if (!recorded.is_unchecked)
      (void)live::remove_tree(matrix.simulated(job.spec) ? ended.attempt : ended.attempt.parent_path()).ok();
    return;
  }
  record.is_unchecked = recorded.is_unchecked;
  if (recorded.is_unchecked) {
    record.sentence += "; its history could not be checked";
  } else if (is_broken && may_succeed && !ended.has_met_deadline && !pool.has_stopped() &&
             record.measured.attempts <= matrix.budget.retries) {
    record.measured.earlier = clip(record.sentence, 400);
    return start_attempt(pool, matrix, job, record.measured);
  }
  report_run(job, std::move(ended));
}

void start_attempt(JobPool& pool, const Matrix& matrix, const RunJob& job, const Measured& so_far) {
  const fs::path attempt =
      job.campaign / "runs" / job.spec.id / std::to_string(attempts_of(job.campaign, job.spec.id).size() + 1);
  const auto finish = [&pool, &matrix, job, so_far, attempt](const EndedJob& child) {
    EndedRun ended{.record = record_of(matrix, job, child, so_far), .attempt = attempt, .directory = {}};
    const bool is_broken = ended.record.outcome == Outcome::broken;
    ended.has_met_deadline = is_past_deadline(job) && (is_broken || child.child.was_late());
    // Options that were refused would be refused again.
    const bool may_succeed = child.end.exit_code != 64 && (job.retries_late_run || !child.child.was_late());
    const auto settle = [&pool, &matrix, job, ended, may_succeed](RecordedAttempt recorded) {
      settle_attempt(pool, matrix, job, ended, may_succeed, std::move(recorded));
    };
    if (matrix.simulated(job.spec)) return settle({});
    if (ended.record.outcome == Outcome::invalid) return settle(read_attempt(matrix, job.spec, attempt));
    if (!is_broken) return settle({});
    judge_attempt(pool, matrix, job, attempt, settle);
  };
  pool.start(command_for(matrix, job, attempt), attempt, limit_of(matrix, job), finish);
}

// Only the last attempt can have a finding, since the others were repeated. `otherwise` is called if it has none.
void judge_leftovers(JobPool& pool, const Matrix& matrix, const RunJob& job, const std::function<void()>& otherwise) {
  const std::vector<fs::path> attempts = attempts_of(job.campaign, job.spec.id);
  // A simulated run is repeated, since its directory lacks what it has counted.
  if (attempts.empty() || matrix.simulated(job.spec)) return otherwise();
  const fs::path& last = attempts.back();
  // A run outlives a campaign that was killed, to tear its cluster down and to write its verdict.
  if (!pool.wait_for_orphan(last) || !pool.wait_for_orphan(check_directory_of(last))) return;
  judge_attempt(pool, matrix, job, last, [&pool, job, last, otherwise](RecordedAttempt recorded) {
    if (recorded.failure)
      return report_run(job, {.record = std::move(*recorded.failure), .attempt = last, .directory = {}});
    if (pool.has_stopped()) return;
    if (!recorded.is_unchecked) {
      (void)live::remove_tree(last.parent_path()).ok();
      return otherwise();
    }
    Record record{.index = job.spec.index, .run = job.spec.id};
    record.sentence = "it was broken off, and its history could not be checked";
    record.is_unchecked = true;
    record.printed_directory = recorded.run.string();
    report_run(job, {.record = std::move(record), .attempt = last, .directory = {}});
  });
}

}  // namespace

void start_run(JobPool& pool, const Matrix& matrix, const RunJob& job) {
  judge_leftovers(pool, matrix, job, [&pool, &matrix, job] {
    if (pool.require_space(job.campaign, job.disk_bytes))
      start_attempt(pool, matrix, job, {.attempts = 0, .began_ms = now_ms()});
  });
}

void recover_run(JobPool& pool, const Matrix& matrix, const RunJob& job) {
  judge_leftovers(pool, matrix, job, [] {});
}

}  // namespace faultline::campaign
