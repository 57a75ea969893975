#include "hunt_engine.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <sys/resource.h>

#include <cmath>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/memory_left.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "fields.hpp"
#include "ledger/triage.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr std::size_t most_jobs_per_core = 5, examples_of_a_finding = 3, most_undecided_kept = 10,
                      most_broken_in_a_row = 5;
constexpr std::uint64_t memory_for_a_job = 1ULL << 30, disk_for_a_job = 200ULL << 20;

Duration from_seconds(double time) { return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(time)); }

// Of the children that have been waited for, with all that they have waited for.
double cpu_seconds_of_children() {
  rusage usage{};
  ::getrusage(RUSAGE_CHILDREN, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

// Null if it is missing or malformed, as after a run that broke.
Value json_or_null(const Result<std::string>& text) {
  auto value = text ? parse_json(text.value()) : text.error();
  return value ? std::move(value).value() : Value();
}

std::string name_of(const Finding& finding) {
  return finding.is_of_nodes() ? finding.detector + ":" + finding.signature : finding.detector;
}

}  // namespace

HuntEngine::HuntEngine(Matrix& matrix, HuntState& state, const HuntOffer& offer, CampaignFolder& folder,
                       Progress& console, std::function<void()> publish)
    : matrix_(matrix),
      state_(state),
      folder_(folder),
      console_(console),
      publish_(std::move(publish)),
      planner_(matrix, state, offer),
      most_at_once_(offer.most_at_once),
      spent_before_(from_seconds(state.seconds)),
      children_cpu_seconds_(cpu_seconds_of_children()),
      kept_bytes_(folder_bytes(folder.path() / "runs")) {}

CampaignEngine::End HuntEngine::run() {
  console_.phase("hunt");
  state_.is_finished = false;
  save();
  for (int interrupts_seen = 0;;) {
    if (interrupts() > interrupts_seen) {
      interrupts_seen = interrupts();
      end_.interrupted = true;
      end_.stopped = "It was interrupted; the same command resumes it.";
      for (const Job& job : jobs_) job.child.stop();
    }
    if (end_.stopped.empty()) start_next();
    if (jobs_.empty()) break;
    std::vector<const Child*> children;
    for (const Job& job : jobs_) children.push_back(&job.child.child());
    wait_for_any(children, std::chrono::milliseconds(250));
    for (auto job = jobs_.begin(); job != jobs_.end();) {
      const auto ended = job->child.poll();
      if (ended) finish(*job, *ended);
      job = ended ? jobs_.erase(job) : std::next(job);
    }
    show_progress();
  }
  state_.is_finished = end_.stopped.empty();
  save();
  return end_;
}

// A starved cluster shows little, so a part of the cores stays free for its peaks.
std::size_t HuntEngine::capacity() const {
  const std::size_t cores = core_count();
  std::size_t jobs = matrix_.budget.parallel;
  if (jobs == 0 && run_cpu_seconds_ > 0) {
    const double fitting = std::round(0.8 * static_cast<double>(cores) * run_seconds_ / run_cpu_seconds_);
    jobs = static_cast<std::size_t>(std::clamp(fitting, 1.0, static_cast<double>(most_jobs_per_core * cores)));
  }
  return std::min(jobs == 0 ? cores : jobs, most_at_once_);
}

bool HuntEngine::is_busy_with(const std::string& finding) const {
  return std::ranges::count(jobs_, finding, &Job::finding) > 0;
}

// One at a time, and not all at once: clusters that start together have their peaks together.
void HuntEngine::start_next() {
  const bool has_to_wait =
      jobs_.size() >= capacity() || watch_.elapsed() < next_start_ || memory_left() < memory_for_a_job;
  if (!jobs_.empty() && has_to_wait) return;
  if (start_bundling()) return;
  next_start_ = watch_.elapsed() + Duration(seconds(1)) / core_count();
  if (start_shrinking()) return;
  const Duration usual = runs_ended_ == 0 ? Duration() : from_seconds(run_seconds_ / static_cast<double>(runs_ended_));
  if (spent() + usual < matrix_.budget.total) start_run(planner_.next(), "");
}

bool HuntEngine::start_bundling() {
  for (const auto& [id, seen] : state_.findings) {
    if (seen.is_bundled || seen.directory.empty() || not_bundled_.contains(id) || is_busy_with(id)) continue;
    const fs::path work = folder_.path() / "work" / id, out = folder_.path() / "findings" / id;
    std::error_code ignored;
    fs::remove_all(out, ignored);
    const fs::path source = fs::exists(work / "shrunk", ignored) ? work / "shrunk" : folder_.path() / seen.directory;
    Job* job = start(
        Task::bundle, work,
        {"bundle", source.string(), "--out", out.string(), "--finding", name_of(seen.finding), "--json", "--quiet"},
        matrix_.budget.run);
    if (job != nullptr) job->finding = id;
    return true;
  }
  return false;
}

// The rarest finding first. Each gets a part of what is left, because more may come.
bool HuntEngine::start_shrinking() {
  const auto jobs = static_cast<Duration::rep>(capacity());
  Duration share = matrix_.budget.total / 5 * jobs - from_seconds(state_.shrinking_seconds);
  for (const Job& job : jobs_) share -= job.allowed;
  const Duration allowed = std::min({std::max<Duration>(share / 3, std::min<Duration>(share, minutes(2))),
                                     matrix_.budget.shrink_live, matrix_.budget.total - spent()});
  const auto shrinking = std::ranges::count(jobs_, Task::shrink, &Job::task);
  if (allowed < seconds(45) || matrix_.budget.candidates == 0 || (shrinking > 0 && 3 * (shrinking + 1) > jobs))
    return false;
  const std::pair<const std::string, HuntFinding>* chosen = nullptr;
  for (const auto& entry : state_.findings) {
    const HuntFinding& seen = entry.second;
    if (seen.was_shrunk || seen.is_known || seen.directory.empty() || is_busy_with(entry.first)) continue;
    if (chosen == nullptr || seen.runs < chosen->second.runs) chosen = &entry;
  }
  if (chosen == nullptr) return false;
  const fs::path work = folder_.path() / "work" / chosen->first;
  Job* job = start(Task::shrink, work,
                   {"shrink", (folder_.path() / chosen->second.directory).string(), "--faults", "--finding",
                    name_of(chosen->second.finding), "--out", work.string(), "--time-limit",
                    fmt::format("{}s", allowed / seconds(1)), "--candidates", std::to_string(matrix_.budget.candidates),
                    "--json", "--quiet"},
                   allowed + minutes(1));
  if (job == nullptr) return true;
  job->finding = chosen->first;
  job->allowed = allowed;
  return true;
}

void HuntEngine::start_run(PlannedRun planned, std::string earlier) {
  const fs::path directory = folder_.path() / "runs" / planned.spec.id;
  (void)live::remove_tree(directory)
      .ok();  // of an attempt that did not finish; a run makes a new directory below it anyway
  Job* job = start(Task::run, directory, child_words(matrix_, planned.spec, directory, capacity()), matrix_.budget.run);
  if (job == nullptr) return;
  job->planned = std::move(planned);
  job->earlier = std::move(earlier);
}

HuntEngine::Job* HuntEngine::start(Task task, const fs::path& directory, std::vector<std::string> words,
                                   Duration limit) {
  std::error_code error;
  fs::create_directories(directory, error);
  if (const std::uint64_t free = free_bytes(folder_.path()); error || free < disk_for_a_job) {
    fail_with(Error::environment(
        fmt::format("{}: {}", directory.string(),
                    error ? error.message() : fmt::format("only {} of disk space is free", bytes_text(free))),
        "fix that; the same command resumes the hunt"));
    return nullptr;
  }
  auto child = TimedChild::start(
      {.program = own_program(), .words = std::move(words), .path_first = "", .out = {}, .err = {}}, directory, limit);
  if (child) return &jobs_.emplace_back(Job{task, directory, std::move(child).value()});
  fail_with(child.error());
  return nullptr;
}

void HuntEngine::finish(const Job& job, const ChildEnd& end) {
  const double now = cpu_seconds_of_children(), cpu_seconds = now - std::exchange(children_cpu_seconds_, now);
  state_.cpu_seconds += cpu_seconds;
  // A job that was stopped shows nothing. A run that had ended by then may have a finding.
  if (!end_.stopped.empty() && (job.task != Task::run || end.exit_code != 1 || end_.failure)) {
    if (job.task == Task::run) (void)live::remove_tree(job.directory).ok();
    return;
  }
  if (job.task == Task::run) finish_run(job, end, cpu_seconds);
  if (job.task == Task::bundle) finish_bundling(job, end);
  if (job.task == Task::shrink) {
    HuntFinding& seen = state_.findings.at(job.finding);
    Record told;
    add_faults(told, job.child.printed());
    seen.shrunk = told.shrunk.empty() && end.exit_code == 1 ? "no fault needed" : told.shrunk;
    seen.was_shrunk = has_news_ = true;
    std::error_code ignored;
    seen.is_bundled = seen.is_bundled && !fs::exists(job.directory / "shrunk", ignored);
    state_.shrinking_seconds += seconds_of(job.child.elapsed());
    if (!seen.shrunk.empty())
      console_.note(fmt::format("  {}  {}: {}", job.finding, seen.finding.detector, seen.shrunk));
  }
  save();
}

void HuntEngine::finish_bundling(const Job& job, const ChildEnd& end) {
  HuntFinding& seen = state_.findings.at(job.finding);
  const Value printed = json_or_null(job.child.printed());
  has_news_ = true;
  seen.is_bundled = end.exit_code == 0;
  if (!seen.is_bundled) {
    not_bundled_.insert(job.finding);
    return console_.error(fmt::format("finding {} could not be bundled: {}", job.finding,
                                      harmless_line(as_string(printed.get("error")))));
  }
  seen.finding.sentence = clip(as_string(printed.get("sentence")), 1000);
  seen.steps.clear();
  for (const Value& step : items_in(printed.get("steps"))) seen.steps += as_string(step) + "\n";
}

// The first runs of each finding, and some that broke or are undecided.
bool HuntEngine::is_worth_keeping(const Record& record) {
  if (record.outcome == Outcome::valid) return false;
  if (record.outcome != Outcome::invalid)
    return !record.vacuous && kept_bytes_ < matrix_.budget.disk / 2 && undecided_kept_++ < most_undecided_kept;
  return std::ranges::any_of(failures_of(record), [&](const Finding& finding) {
    const auto seen = state_.findings.find(hunt_finding_id(matrix_, finding));
    return seen == state_.findings.end() ||
           (seen->second.runs < examples_of_a_finding && kept_bytes_ < matrix_.budget.disk);
  });
}

void HuntEngine::finish_run(const Job& job, const ChildEnd& end, double cpu_seconds) {
  const RunSpec& spec = job.planned.spec;
  Record record = job.child.record(matrix_, spec, end);
  // Options that were refused would be refused again.
  if (record.outcome == Outcome::broken && job.earlier.empty() && end.exit_code != 64 && matrix_.budget.retries > 0 &&
      !job.child.was_late())
    return start_run(job.planned, clip(record.sentence, 400));
  ++runs_ended_;
  run_seconds_ += record.measured.seconds;
  run_cpu_seconds_ += cpu_seconds;
  record.planned = {spec.seed, job.planned.stage, spec.options};
  record.measured.cpu_seconds = cpu_seconds;
  record.measured.earlier = job.earlier;
  record.measured.attempts = job.earlier.empty() ? 1 : 2;
  record.measured.ended_ms = now_ms();
  record.measured.began_ms = record.measured.ended_ms - static_cast<std::uint64_t>(record.measured.seconds * 1000);
  const fs::path directory = directory_in(matrix_, spec, job.child.printed());
  const Value landmarks = directory.empty() ? Value() : json_or_null(read_file(directory / "landmarks.json"));
  std::error_code ignored;
  fs::remove(job.directory / "latest", ignored);
  if (is_worth_keeping(record)) {
    kept_bytes_ += folder_bytes(job.directory);
    record.measured.directory =
        (directory.empty() ? job.directory : directory).lexically_relative(folder_.path()).string();
  } else if (auto removed = live::remove_tree(job.directory); !removed) {
    console_.error(removed.error().to_string());
  }
  add_planned_run(matrix_, record);
  if (auto written = folder_.append(record); !written) {
    matrix_.runs.pop_back();
    return fail_with(written.error());
  }
  for (const std::string& id : planner_.learn(job.planned, record, landmarks)) {
    const HuntFinding& seen = state_.findings.at(id);
    has_news_ = true;
    console_.note(fmt::format("{} {}  {} ({}, {}): {}", seen.is_known ? "known" : "✗", id, seen.finding.detector,
                              spec.options.at("workload"), seen.stage,
                              harmless_line(clip(seen.finding.sentence, 300))));
  }
  broken_in_a_row_ = record.outcome == Outcome::broken ? broken_in_a_row_ + 1 : 0;
  if (broken_in_a_row_ >= most_broken_in_a_row || (broken_in_a_row_ > 0 && job.planned.stage == "no faults"))
    fail_with(Error::environment("the system cannot be run: " + record.sentence,
                                 "`faultline doctor` and `faultline run` show more"));
}

void HuntEngine::save() {
  state_.seconds = seconds_of(spent());
  if (auto written = write_hunt_state(folder_.path(), state_); !written) fail_with(written.error());
}

void HuntEngine::fail_with(Error error) {
  if (end_.failure) return;
  end_.stopped = "It stopped: " + error.message;
  end_.failure = std::move(error);
  for (const Job& job : jobs_) job.child.stop();
}

// The pages are written when there is news, and every minute.
void HuntEngine::show_progress() {
  const auto clock = [](Duration time) {
    return fmt::format("{}:{:02}", time / minutes(1), time % minutes(1) / seconds(1));
  };
  console_.progress(fmt::format("{} / {}  runs: {}  findings: {}  in parallel: {}", clock(spent()),
                                clock(matrix_.budget.total), matrix_.runs.size(), state_.findings.size(),
                                jobs_.size()));
  if (!end_.stopped.empty() || !(std::exchange(has_news_, false) || watch_.elapsed() >= next_page_)) return;
  publish_();
  next_page_ = watch_.elapsed() + minutes(1);
}

}  // namespace faultline::campaign
