#include "run_job.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/spelling.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

ChildCommand command_for(const Matrix& matrix, const RunJob& job, const fs::path& out) {
  std::vector<std::string> words = command_of(matrix, without_idle_keys(job.spec));
  words.insert(words.end(), {"--out", out.string()});
  if (!matrix.simulated(job.spec) && !job.spec.options.contains("memory-limit")) {
    const std::uint64_t mebibytes = std::max<std::uint64_t>(64, (default_memory_limit() / job.at_once) >> 20);
    words.insert(words.end(), {"--memory-limit", fmt::format("{}MiB", mebibytes)});
  }
  ChildCommand command = own_command(std::move(words));
  command.ends_at_once = matrix.simulated(job.spec);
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
  if (ended.child.was_late() && !is_past_deadline(job)) {
    record.outcome = Outcome::broken;
    record.findings.clear();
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
  if (!record.findings.empty() && run.options.contains("system"))
    measured.system = path_from_here(run.options.at("system"));
  return record;
}

bool start_attempt(JobPool& pool, const Matrix& matrix, const RunJob& job, const Measured& so_far) {
  // A run that outlives the process that began it may still write to its directory, so no name is used twice.
  fs::path attempt;
  std::error_code ignored;
  for (int number = 1; attempt.empty() || fs::exists(attempt, ignored); ++number)
    attempt = job.campaign / "runs" / job.spec.id / std::to_string(number);

  const auto finish = [&pool, &matrix, job, so_far, attempt](const EndedJob& ended) {
    Record record = record_of(matrix, job, ended, so_far);
    const bool is_broken = record.outcome == Outcome::broken;
    if (is_broken) pool.require_space(job.campaign, job.disk_bytes);
    const bool is_wanted =
        record.outcome == Outcome::invalid || (job.reports_interrupted_run && pool.end().interrupted);
    if (pool.end().failure || (pool.has_stopped() && !is_wanted)) {
      (void)live::remove_tree(attempt.parent_path()).ok();  // it shows nothing, and is only in the way
      return;
    }
    // Options that were refused would be refused again.
    const bool may_succeed = ended.end.exit_code != 64 && (job.retries_late_run || !ended.child.was_late());
    const bool has_met_deadline = is_past_deadline(job) && (is_broken || ended.child.was_late());
    if (is_broken && may_succeed && !has_met_deadline && !pool.has_stopped() &&
        record.measured.attempts <= matrix.budget.retries) {
      record.measured.earlier = clip(record.sentence, 400);
      start_attempt(pool, matrix, job, record.measured);
      return;
    }
    std::error_code no_link;
    fs::remove(attempt / "latest", no_link);  // a link is of no use in an artifact store
    const std::string directory = record.printed_directory;
    job.then({std::move(record), attempt, directory, has_met_deadline});
  };
  return pool.start(command_for(matrix, job, attempt), attempt, limit_of(matrix, job), finish);
}

}  // namespace

bool start_run(JobPool& pool, const Matrix& matrix, const RunJob& job) {
  // What a dead process has left here belongs to a run that never finished.
  (void)live::remove_tree(job.campaign / "runs" / job.spec.id).ok();
  if (!pool.require_space(job.campaign, job.disk_bytes)) return false;
  return start_attempt(pool, matrix, job, {.attempts = 0, .began_ms = now_ms()});
}

}  // namespace faultline::campaign
