#include "engine.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "adapters/live/leftovers/mounts.hpp"
#include "attempt.hpp"
#include "ledger/run_options.hpp"

namespace faultline::campaign {

namespace {

namespace fs = std::filesystem;

constexpr double default_seconds_simulated = 1, default_seconds_beside_live = 6;
constexpr std::uint64_t mib = 1ULL << 20;

// What the option is, given or not.
std::string option_of(const RunSpec& run, const char* name) {
  const auto given = run.options.find(name);
  if (given != run.options.end()) return given->second;
  return std::string(find_option(*find_verb("run"), name)->fallback);
}

}  // namespace

RunEstimate estimate_of(const Matrix& matrix, const RunSpec& run, const Pace& pace) {
  if (matrix.simulated(run)) {
    return {.seconds = pace.simulated > 0 ? pace.simulated : default_seconds_simulated,
            .working_bytes = 2 * mib,
            .kept_bytes = 3 * 1024};
  }
  const double limit = seconds_of(parse_duration(option_of(run, "time-limit")).value());
  const double rate = parse_rate(option_of(run, "rate")).value_or(500);
  // Two events of an operation in the history, and about as much in the logs, the certificate and the page.
  constexpr double bytes_per_operation = 600;
  return {.seconds = limit + (pace.beside_live > 0 ? pace.beside_live : default_seconds_beside_live),
          .working_bytes = 4 * mib + static_cast<std::uint64_t>(limit * rate * bytes_per_operation),
          .kept_bytes = 24 * 1024};
}

Parallel parallel_of(const Budget& budget) {
  Parallel parallel;
  parallel.all = budget.parallel > 0 ? budget.parallel : core_count();
  parallel.live = std::min(
      parallel.all, budget.parallel_live > 0 ? budget.parallel_live : std::max<std::size_t>(1, parallel.all / 2));
  return parallel;
}

CampaignEstimate estimate_campaign(const Matrix& matrix, const Shard& shard, const CampaignFolder* folder,
                                   const Pace& pace) {
  CampaignEstimate estimated;
  const Parallel parallel = parallel_of(matrix.budget);
  double live = 0, simulated = 0, longest = 0;
  std::uint64_t most_working = 0;
  for (const RunSpec& run : matrix.runs) {
    if (!shard.takes(run.index) || (folder != nullptr && folder->done(run))) continue;
    const RunEstimate one = estimate_of(matrix, run, pace);
    matrix.simulated(run) ? ++estimated.simulated : ++estimated.live;
    (matrix.simulated(run) ? simulated : live) += one.seconds;
    longest = std::max(longest, one.seconds);
    most_working = std::max(most_working, one.working_bytes);
    estimated.kept_bytes += one.kept_bytes;
  }
  estimated.seconds = std::max(
      {longest, live / static_cast<double>(parallel.live), (live + simulated) / static_cast<double>(parallel.all)});
  estimated.working_bytes = most_working * std::min(parallel.all, estimated.live + estimated.simulated);
  return estimated;
}

CampaignEngine::CampaignEngine(const Matrix& matrix, const Shard& shard, CampaignFolder& folder, const Pace& pace,
                               Progress& console, std::function<void()> publish)
    : matrix_(matrix),
      folder_(folder),
      console_(console),
      publish_(std::move(publish)),
      parallel_(parallel_of(matrix.budget)),
      improving_(matrix.budget, parallel_.all),
      pace_(pace),
      tally_(matrix, folder.header().began.substr(0, 10)),
      retention_(matrix, tally_, folder.path(), estimate_campaign(matrix, shard, &folder, pace).working_bytes) {
  for (const RunSpec& run : matrix.runs) {
    if (!shard.takes(run.index)) continue;
    ++of_all_;
    if (folder.done(run)) continue;
    (matrix.simulated(run) ? simulated_ : live_).push_back(&run);
  }
}

PoolEnd CampaignEngine::run() {
  std::chrono::duration<double> in_guests{};
  for (const RunSpec* run : live_) {
    if (is_deterministic(*run)) in_guests += parse_duration(option_of(*run, "time-limit")).value();
  }
  console_.phase("run", fmt::format("{} runs, {} at once, {} of them live", live_.size() + simulated_.size(),
                                    parallel_.all, parallel_.live));
  for (begin_runs(); pool_.wait(); begin_runs()) {
    tell();
    publish();
  }
  PoolEnd end = pool_.end();
  if (end.stopped.empty()) end.stopped = out_of_time_;
  // Each guest keeps one core busy.
  if (in_guests.count() > 0 && end.stopped.empty())
    console_.note(
        fmt::format("{:.2f} virtual seconds of workload per second and core",
                    in_guests / (watch_.elapsed() * std::min<std::size_t>({parallel_.live, core_count(), of_all_}))));
  return end;
}

void CampaignEngine::begin_runs() {
  while (!pool_.has_stopped() && jobs_.size() < parallel_.all) {
    // Hosts bear one run at a time, and two inventories may name the same.
    const auto is_remote = [](const RunSpec* run) { return run->options.contains("inventory"); };
    const bool live = !live_.empty() && running_live_ < parallel_.live &&
                      !(is_remote(live_.front()) && std::ranges::any_of(jobs_, is_remote, &Job::spec));
    if (!live && simulated_.empty()) return;
    if (watch_.elapsed() > matrix_.budget.total) {
      out_of_time_ = fmt::format("The total budget of {} ran out: {} runs were not started.",
                                 to_text(matrix_.budget.total), live_.size() + simulated_.size());
      return;
    }
    auto& queue = live ? live_ : simulated_;
    const RunSpec& spec = *queue.front();
    queue.pop_front();
    begin(spec);
  }
}

void CampaignEngine::begin(const RunSpec& spec) {
  Job& job = jobs_.emplace_back();
  job.spec = &spec;
  job.began = watch_.elapsed();
  job.began_ms = now_ms();
  running_live_ += matrix_.simulated(spec) ? 0 : 1;
  const auto then = [this, &job](EndedRun ended) {
    if (!after_run(job, std::move(ended))) finish(job);
  };
  start_run(pool_, matrix_,
            {.spec = spec,
             .campaign = folder_.path(),
             .at_once = parallel_.all,
             .disk_bytes = estimate_of(matrix_, spec, pace_).working_bytes,
             .then = then});
}

bool CampaignEngine::after_run(Job& job, EndedRun ended) {
  improving_.ran(watch_.elapsed() - job.began);
  job.record = std::move(ended.record);
  job.folder = std::move(ended.attempt);
  job.directory = ended.directory.string();
  if (std::ranges::all_of(tally_.identify(job.record), &Sighting::is_expected)) return false;
  tell_failure(job);
  return matrix_.budget.candidates > 0 && begin_shrink(job);
}

bool CampaignEngine::start(Job& job, ChildCommand command, Duration limit) {
  if (matrix_.simulated(*job.spec) || job.step == Step::shrink) command.death_signal = SIGKILL;
  return pool_.start(std::move(command), job.folder, limit, [this, &job](const EndedJob& ended) {
    if (!pool_.has_stopped() && !after_step(job, ended)) finish(job);
  });
}

bool CampaignEngine::after_step(Job& job, const EndedJob& ended) {
  improving_.improved(ended.child.elapsed());
  job.allowed = {};
  if (job.step == Step::shrink) return after_shrink(job, ended.child.printed());
  if (job.step == Step::version) return after_version(job, ended);
  add_faults(job.record, ended.child.printed());
  return begin_version(job);
}

void CampaignEngine::keep(Job& job) {
  (void)live::remove_tree(job.folder / "versions").ok();
  // A simulated run is repeated after a kill. If it does not fail again, only its directory has the finding.
  const auto has_failed = [&](const fs::path& attempt) {
    return attempt != job.folder && read_attempt(matrix_, *job.spec, attempt).failure;
  };
  const bool hides_failure =
      job.record.findings.empty() && std::ranges::any_of(attempts_of(folder_.path(), job.spec->id), has_failed);
  if (retention_.keeps(job.record, hides_failure)) {
    const fs::path kept = job.directory.empty() ? job.folder : fs::path(job.directory);
    job.record.measured.directory = kept.lexically_relative(folder_.path()).string();
  }
}

double CampaignEngine::Mean::of(const std::deque<const RunSpec*>& left, const Matrix& matrix, const Pace& pace) const {
  if (runs > 0) return seconds / static_cast<double>(runs);
  return left.empty() ? 0 : estimate_of(matrix, *left.front(), pace).seconds;
}

void CampaignEngine::finish(Job& job) {
  if (pool_.has_stopped()) return;
  Mean& mean = matrix_.simulated(*job.spec) ? mean_simulated_ : mean_live_;
  mean.seconds += seconds_of(watch_.elapsed() - job.began);
  ++mean.runs;
  job.record.measured.began_ms = job.began_ms;
  job.record.measured.ended_ms = now_ms();
  keep(job);
  if (auto written = folder_.append(job.record); !written) return pool_.fail_with(written.error());
  // Only now does its line stand in for the run.
  if (job.record.measured.directory.empty()) (void)live::remove_tree(folder_.path() / "runs" / job.spec->id).ok();
  has_news_ = has_news_ || job.record.outcome == Outcome::invalid;
  running_live_ -= matrix_.simulated(*job.spec) ? 0 : 1;
  jobs_.remove_if([finished = &job](const Job& one) { return &one == finished; });
}

// At once if there is a failure on it that was not, else now and then. Of a long campaign it takes a while: never more than a twentieth.
void CampaignEngine::publish() {
  constexpr Duration oldest = std::chrono::minutes(1);
  const Duration now = watch_.elapsed();
  if (jobs_.empty() || pool_.has_stopped() || now < next_page_ || (!has_news_ && now < page_written_ + oldest)) return;
  has_news_ = false;
  publish_();
  page_written_ = watch_.elapsed();
  next_page_ = page_written_ + (page_written_ - now) * 20;
}

void CampaignEngine::tell() {
  const std::size_t done = folder_.done_count();
  double left = static_cast<double>(simulated_.size()) * mean_simulated_.of(simulated_, matrix_, pace_) +
                static_cast<double>(live_.size()) * mean_live_.of(live_, matrix_, pace_);
  for (const Job& job : jobs_)
    left += std::max(0.0, estimate_of(matrix_, *job.spec, pace_).seconds - seconds_of(watch_.elapsed() - job.began));
  const auto seconds = static_cast<std::uint64_t>(left / static_cast<double>(std::max<std::size_t>(1, parallel_.all)));
  const std::string now = jobs_.empty() ? "" : "  " + jobs_.front().spec->id;
  console_.progress(fmt::format("{}/{} runs  {} failed  {} running  eta {}:{:02}{}", done, of_all_, failed_,
                                jobs_.size(), seconds / 60, seconds % 60, now));
}

}  // namespace faultline::campaign
