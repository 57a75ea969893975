#include "engine.hpp"

#include <faultline/report.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/read_file.hpp"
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
    if (!shard.takes(run.index) || (folder != nullptr && folder->done(run.index))) continue;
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
                               Progress& console, Publish publish)
    : matrix_(matrix),
      folder_(folder),
      console_(console),
      publish_(std::move(publish)),
      parallel_(parallel_of(matrix.budget)),
      improving_(matrix.budget, parallel_.all),
      pace_(pace),
      tally_(matrix, folder.header().began.substr(0, 10), folder.path().string()),
      retention_(matrix, tally_, folder.path(), estimate_campaign(matrix, shard, &folder, pace).working_bytes) {
  for (const RunSpec& run : matrix.runs) {
    if (!shard.takes(run.index)) continue;
    ++of_all_;
    if (folder.done(run.index)) continue;
    (matrix.simulated(run) ? simulated_ : live_).push_back(&run);
  }
}

CampaignEngine::End CampaignEngine::run() {
  std::chrono::duration<double> in_guests{};
  for (const RunSpec* run : live_) {
    if (is_deterministic(*run))
      in_guests +=
          parse_duration(run->options.contains("time-limit") ? run->options.at("time-limit")
                                                             : find_option(*find_verb("run"), "time-limit")->fallback)
              .value();
  }
  console_.phase("run", fmt::format("{} runs, {} at once, {} of them live", live_.size() + simulated_.size(),
                                    parallel_.all, parallel_.live));
  for (begin_runs(); pool_.wait(); begin_runs()) {
    tell();
    publish();
  }
  End end{pool_.end(), proved()};
  // This process may have stopped before it came to a failure that an earlier one has left.
  std::vector<const RunSpec*> unfinished(live_.begin(), live_.end());
  for (const Job& job : jobs_) {
    if (job.record.outcome != Outcome::invalid) unfinished.push_back(job.spec);
  }
  for (const RunSpec* run : unfinished) {
    if (auto failure = unlisted_failure(matrix_, *run, folder_.path())) end.proved.push_back(std::move(*failure));
  }
  std::ranges::sort(end.proved, {}, &Record::index);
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
  if (job.record.outcome != Outcome::invalid || job.spec->canary != none) return false;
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
  if (job.step == Step::faults) return after_faults(job, ended.child.printed());
  return after_version(job, ended);
}

// Their commands are left out, since those name the files that are about to be deleted.
void CampaignEngine::keep_summary(const fs::path& run, const fs::path& to) {
  if (const auto summary = read_file(run / "summary.md"))
    (void)write_file(to / "summary.md", markdown_without_commands(summary.value())).ok();
  const auto text = read_file(run / "verdict.json");
  auto verdict = nlohmann::ordered_json::parse(text ? text.value() : "", nullptr, /*allow_exceptions=*/false);
  if (!verdict.is_object()) return;
  verdict["commands"] = nlohmann::json::array();
  (void)write_file(to / "verdict.json", verdict.dump(2) + "\n").ok();
}

// Of a run that is not kept whole, the summary remains.
void CampaignEngine::keep(Job& job) {
  std::error_code ignored;
  const fs::path base = folder_.path() / "runs" / job.spec->id;
  (void)live::remove_tree(job.folder / "versions").ok();
  if (retention_.keeps(job.record)) {
    const fs::path kept = job.directory.empty() ? job.folder : fs::path(job.directory);
    job.record.measured.directory = kept.lexically_relative(folder_.path()).string();
    return;
  }
  if (!job.directory.empty()) keep_summary(job.directory, base);
  for (fs::directory_iterator at(base, ignored), last; !ignored && at != last; at.increment(ignored)) {
    if (at->is_directory(ignored)) (void)live::remove_tree(at->path()).ok();
  }
  if (fs::is_empty(base, ignored)) fs::remove(base, ignored);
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
  has_news_ = has_news_ || (job.record.outcome == Outcome::invalid && job.spec->canary == none);
  running_live_ -= matrix_.simulated(*job.spec) ? 0 : 1;
  jobs_.remove_if([finished = &job](const Job& one) { return &one == finished; });
}

std::vector<Record> CampaignEngine::proved() const {
  std::vector<Record> records;
  for (const Job& job : jobs_) {
    if (job.record.outcome != Outcome::invalid) continue;
    Record& record = records.emplace_back(job.record);
    record.measured.began_ms = job.began_ms;
    record.measured.ended_ms = now_ms();
    record.measured.directory =
        job.directory.empty() ? "" : fs::path(job.directory).lexically_relative(folder_.path()).string();
  }
  std::sort(records.begin(), records.end(), [](const auto& a, const auto& b) { return a.index < b.index; });
  return records;
}

// At once if there is a failure on it that was not, else now and then. Of a long campaign it takes a while: never more than a twentieth.
void CampaignEngine::publish() {
  constexpr Duration oldest = std::chrono::minutes(1);
  const Duration now = watch_.elapsed();
  if (jobs_.empty() || pool_.has_stopped() || now < next_page_ || (!has_news_ && now < page_written_ + oldest)) return;
  has_news_ = false;
  publish_(proved());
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
