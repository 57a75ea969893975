#include "engine.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "adapters/live/leftovers/mounts.hpp"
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

std::string in_one_line(const Error& error) {
  return error.remedy.empty() ? error.message : error.message + "; " + error.remedy;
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
      program_(own_program()) {
  for (const RunSpec& run : matrix.runs) {
    if (!shard.takes(run.index)) continue;
    ++of_all_;
    if (folder.done(run.index)) continue;
    (matrix.simulated(run) ? simulated_ : live_).push_back(&run);
  }
  working_bytes_ = estimate_campaign(matrix, shard, &folder, pace).working_bytes;
  kept_bytes_ = folder_bytes(folder.path() / "runs");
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
  while (true) {
    if (interrupts() > told_interrupts_) {
      end_.interrupted = true;
      end_.stopped = "It was interrupted; the same command resumes.";
      end_.proved = proved();
      stop_children();
    }
    begin_runs();
    if (jobs_.empty()) break;
    std::vector<const Child*> children;
    for (const Job& job : jobs_) children.push_back(&job.child->child());
    wait_for_any(children, std::chrono::milliseconds(500));
    for (auto job = jobs_.begin(); job != jobs_.end();) {
      const auto ended = job->child->poll();
      if (!ended || go_on(*job, *ended)) {
        ++job;
        continue;
      }
      running_live_ -= matrix_.simulated(*job->spec) ? 0 : 1;
      job = jobs_.erase(job);
    }
    tell();
    publish();
  }
  // Each guest keeps one core busy.
  if (in_guests.count() > 0 && end_.stopped.empty())
    console_.note(
        fmt::format("{:.2f} virtual seconds of workload per second and core",
                    in_guests / (watch_.elapsed() * std::min<std::size_t>({parallel_.live, core_count(), of_all_}))));
  return end_;
}

void CampaignEngine::begin_runs() {
  while (end_.stopped.empty() && jobs_.size() < parallel_.all) {
    // Hosts bear one run at a time, and two inventories may name the same.
    const auto is_remote = [](const RunSpec* run) { return run->options.contains("inventory"); };
    const bool live = !live_.empty() && running_live_ < parallel_.live &&
                      !(is_remote(live_.front()) && std::ranges::any_of(jobs_, is_remote, &Job::spec));
    if (!live && simulated_.empty()) return;
    if (watch_.elapsed() > matrix_.budget.total) {
      end_.stopped = fmt::format("The total budget of {} ran out: {} runs were not started.",
                                 to_text(matrix_.budget.total), live_.size() + simulated_.size());
      return;
    }
    auto& queue = live ? live_ : simulated_;
    const RunSpec& spec = *queue.front();
    if (is_full(spec)) return;
    queue.pop_front();
    if (!begin(spec)) return;
  }
}

// On a full disk runs break, which says nothing of them: the campaign stops instead, and goes on when there is room.
bool CampaignEngine::is_full(const RunSpec& spec) {
  const std::uint64_t free = free_bytes(folder_.path()), needed = estimate_of(matrix_, spec, pace_).working_bytes;
  if (free >= needed) return false;
  fail_with(Error::environment(fmt::format("{}: No space left on device: {} is free, and a run needs {}",
                                           folder_.path().string(), bytes_text(free), bytes_text(needed)),
                               "free disk space; the same command resumes"));
  return true;
}

bool CampaignEngine::begin(const RunSpec& spec) {
  Job& job = jobs_.emplace_back();
  job.spec = &spec;
  job.began = watch_.elapsed();
  job.began_ms = now_ms();
  if (recall(job)) {
    running_live_ += 1;
    if (begin_shrink(job)) return true;
    running_live_ -= 1;
    if (!end_.failure) finish(job);
    jobs_.pop_back();
    return !end_.failure;
  }
  // What a process that died has left here is of a run that was never finished.
  (void)live::remove_tree(folder_.path() / "runs" / spec.id).ok();
  if (!start_run(job)) {
    jobs_.pop_back();
    return false;
  }
  running_live_ += matrix_.simulated(spec) ? 0 : 1;
  return true;
}

bool CampaignEngine::start_run(Job& job) {
  // A run that outlives the process that began it may still write to its folder: another attempt takes another name.
  std::error_code error;
  const fs::path base = folder_.path() / "runs" / job.spec->id;
  for (int number = 1; job.folder.empty() || fs::exists(job.folder, error); ++number)
    job.folder = base / fmt::format("{}", number);
  fs::create_directories(job.folder, error);
  if (error) {
    fail_with(Error::environment(fmt::format("{}: cannot create it: {}", job.folder.string(), error.message()),
                                 "check that the directory is writable and has free space"));
    return false;
  }
  job.step = Step::run;
  return start(job, program_, child_words(matrix_, *job.spec, job.folder, parallel_.all), "", matrix_.budget.run);
}

bool CampaignEngine::start(Job& job, const std::string& program, std::vector<std::string> words,
                           const std::string& path_first, Duration limit) {
  const bool ends_at_once = matrix_.simulated(*job.spec) || job.step == Step::shrink;
  auto child = TimedChild::start({.program = program,
                                  .words = std::move(words),
                                  .path_first = path_first,
                                  .out = {},
                                  .err = {},
                                  .ends_at_once = ends_at_once},
                                 job.folder, limit);
  if (!child) {
    fail_with(child.error());
    return false;
  }
  job.child.emplace(std::move(child).value());
  return true;
}

void CampaignEngine::stop_children() {
  told_interrupts_ = interrupts();
  for (Job& job : jobs_) {
    if (job.child) job.child->stop();
  }
}

bool CampaignEngine::go_on(Job& job, const ChildEnd& end) {
  // Of an interrupted run nothing is known: it is run anew when the campaign goes on.
  if (end_.interrupted || end_.failure) return false;
  const Duration took = job.child->elapsed();
  job.step == Step::run ? improving_.ran(took) : improving_.improved(took);
  job.allowed = {};
  const bool goes_on = job.step == Step::run      ? after_run(job, end)
                       : job.step == Step::shrink ? after_shrink(job)
                       : job.step == Step::faults ? after_faults(job)
                                                  : after_version(job, end);
  if (!goes_on && !end_.failure) finish(job);
  return goes_on;
}

bool CampaignEngine::after_run(Job& job, const ChildEnd& end) {
  const std::string earlier = job.record.measured.earlier;
  job.record = job.child->record(matrix_, *job.spec, end);
  job.record.measured.earlier = earlier;
  job.record.measured.attempts = job.attempt;
  job.directory = directory_in(matrix_, *job.spec, job.child->printed());
  if (job.record.outcome == Outcome::broken && is_full(*job.spec)) return false;
  // Options that make no sense do not make more the second time.
  if (job.record.outcome == Outcome::broken && end.exit_code != 64 && job.attempt <= matrix_.budget.retries)
    return try_again(job);
  if (job.record.outcome != Outcome::invalid || job.spec->canary != none) return false;
  tell_failure(job);
  remember(job);
  return matrix_.budget.candidates > 0 && begin_shrink(job);
}

bool CampaignEngine::try_again(Job& job) {
  job.record.measured.earlier = clip(job.record.sentence, 400);
  ++job.attempt;
  return start_run(job);
}

bool CampaignEngine::room() const { return free_bytes(folder_.path()) > 2 * working_bytes_; }

// Failures and retried runs keep everything, as long as there is room; what is expected may take half of it. What passed keeps its summary.
void CampaignEngine::keep(Job& job) {
  std::error_code ignored;
  const fs::path base = folder_.path() / "runs" / job.spec->id;
  (void)live::remove_tree(job.folder / "versions").ok();
  fs::remove(job.folder / "latest", ignored);  // a link helps nobody in an artefact store
  const bool failed = job.record.outcome != Outcome::valid && !job.record.vacuous;
  const bool expected =
      job.spec->canary != none || (failed && is_known(matrix_, matrix_.cells[job.spec->cell], job.record));
  const std::uint64_t bytes = folder_bytes(base);
  const std::uint64_t most = expected ? matrix_.budget.disk / 2 : matrix_.budget.disk;
  const bool whole = (failed || job.attempt > 1) && kept_bytes_ + bytes <= most && room();
  if (whole) {
    kept_bytes_ += bytes;
    const fs::path kept = job.directory.empty() ? job.folder : fs::path(job.directory);
    job.record.measured.directory = kept.lexically_relative(folder_.path()).string();
    return;
  }
  if (!job.directory.empty()) {
    for (const char* name : {"verdict.json", "summary.md"}) {
      fs::rename(fs::path(job.directory) / name, base / name, ignored);
    }
  }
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
  Mean& mean = matrix_.simulated(*job.spec) ? mean_simulated_ : mean_live_;
  mean.seconds += seconds_of(watch_.elapsed() - job.began);
  ++mean.runs;
  job.record.measured.began_ms = job.began_ms;
  job.record.measured.ended_ms = now_ms();
  keep(job);
  if (auto written = folder_.append(job.record); !written) return fail_with(written.error());
  has_news_ = has_news_ || (job.record.outcome == Outcome::invalid && job.spec->canary == none);
  forget(job);
}

std::vector<Record> CampaignEngine::proved() const {
  std::vector<Record> records;
  for (const Job& job : jobs_) {
    if (job.step == Step::run) continue;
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
  if (jobs_.empty() || end_.interrupted || now < next_page_ || (!has_news_ && now < page_written_ + oldest)) return;
  has_news_ = false;
  publish_(proved());
  page_written_ = watch_.elapsed();
  next_page_ = page_written_ + (page_written_ - now) * 20;
}

void CampaignEngine::fail_with(Error error) {
  if (!end_.failure) {
    end_.stopped = "It stopped: " + in_one_line(error);
    end_.proved = proved();
    end_.failure = std::move(error);
  }
  stop_children();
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
