#include "suite_engine.hpp"

#include <faultline/rng.hpp>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "hunt_directory.hpp"
#include "reports/words.hpp"
#include "run_facts.hpp"

namespace faultline::campaign {
namespace {

// After the budget, a run plays on for a while, and then makes its final checks. One that is too slow for that is
// interrupted in time for the result.
constexpr Duration time_to_play_on = std::chrono::seconds(12), longest_overrun = std::chrono::seconds(30),
                   time_for_the_result = std::chrono::seconds(1);

// The clusters of a suite have no workload, so one more needs less CPU time than a run of a hunt.
constexpr double spare_cores_of_suite = 0.2;

// An interrupted run still checks its history. Returns false if it did not get that far, or had broken by itself.
bool has_passed_so_far(const std::filesystem::path& run) {
  const RunOutcome outcome = runner::StoredRun(run).outcome();
  return outcome.harness_error.empty() && outcome.history_verdict == VerdictKind::valid;
}

}  // namespace

SuiteEngine::SuiteEngine(Matrix& matrix, PlayedSuite& played, Setup setup, Progress& console)
    : matrix_(matrix),
      played_(played),
      cases_(played.cases),
      tally_(matrix, played.utc.substr(0, 10)),
      setup_(std::move(setup)),
      console_(console),
      planner_(played.cases, SuitePlanner::Use::suite, matrix.baseline),
      capacity_(setup_.parallel, spare_cores_of_suite) {}

PoolEnd SuiteEngine::run() {
  console_.phase("suite");
  for (start_next(); pool_.wait(); start_next()) show_progress();
  using reports::DropReason;
  DropReason reason = DropReason::out_of_budget;
  if (pool_.has_stopped()) reason = pool_.end().interrupted ? DropReason::interrupted : DropReason::stopped;
  planner_.drop_open_cases(reason);
  std::error_code is_in_use;
  for (const std::string& schedule : schedules_) std::filesystem::remove(schedule, is_in_use);
  for (const char* name : {"work", "runs"}) std::filesystem::remove(setup_.out / name, is_in_use);
  return pool_.end();
}

std::optional<Duration> SuiteEngine::budget_left_for(const SuiteBatch& batch) const {
  // The clock could not hold the end of a budget of centuries.
  if (batch.is_recheck || setup_.budget > std::chrono::years(1)) return std::nullopt;
  return setup_.budget - watch_.elapsed();
}

void SuiteEngine::start_next() {
  if (!capacity_.has_room(pool_.running()) || pool_.has_stopped() || !planner_.has_next()) return;
  if (watch_.elapsed() >= setup_.budget && !planner_.has_decisive_recheck()) return;
  capacity_.note_start();
  const std::uint64_t seed = Rng(setup_.seed).fork(++runs_begun_).next() >> 33;
  const SuiteBatch batch = planner_.next(capacity_.jobs(), seed);
  RunSpec spec{.id = fmt::format("{}-{:03}", began_, runs_begun_),
               .target = matrix_.hunt->target,
               .seed = seed,
               .options = batch.options};
  if (!setup_.shard.whole()) spec.id += fmt::format("-shard{}", setup_.shard.index + 1);
  spec.options.insert(setup_.options.begin(), setup_.options.end());
  Duration time_limit = batch.time_limit;
  std::optional<std::chrono::steady_clock::time_point> deadline;
  if (const std::optional<Duration> left = budget_left_for(batch)) {
    time_limit = std::min(time_limit, *left + time_to_play_on);
    deadline = std::chrono::steady_clock::now() + *left + longest_overrun - time_after_deadline - time_for_the_result;
  }
  spec.options["time-limit"] = fmt::format("{}s", std::chrono::ceil<std::chrono::seconds>(time_limit).count());
  const auto schedule = write_schedule(setup_.out, spec.id, batch.schedule);
  if (!schedule) return pool_.fail_with(schedule.error());
  spec.options["schedule"] = schedules_.emplace_back(schedule.value());
  start_run(pool_, matrix_,
            {.spec = spec,
             .campaign = setup_.out,
             .at_once = capacity_.jobs(),
             .disk_bytes = disk_for_a_job,
             .retries_late_run = false,
             .extra_time = batch.time_limit,
             .reports_interrupted_run = true,
             .deadline = deadline,
             .then = [this, spec, batch](EndedRun ended) { finish_run(spec, batch, std::move(ended)); }});
}

void SuiteEngine::finish_run(const RunSpec& spec, const SuiteBatch& batch, EndedRun ended) {
  constexpr std::size_t most_broken = 5, most_kept = 10;
  const std::filesystem::path directory = ended.directory.empty() ? ended.attempt : ended.directory;
  Record& record = ended.record;
  const bool is_broken_off = record.outcome == Outcome::broken || record.is_partial;
  const bool was_interrupted = ended.has_met_deadline || (pool_.end().interrupted && is_broken_off);
  if (was_interrupted && record.outcome == Outcome::broken) {
    if (!has_passed_so_far(directory)) return remove_run(spec);
    record.outcome = Outcome::valid;
  }
  const std::optional<Duration> left = budget_left_for(batch);
  const bool may_be_cut_short = left && *left + time_to_play_on <= Duration();
  // Its tests had too little time, which does not make them undecided.
  if (may_be_cut_short && record.outcome == Outcome::unknown && !record.vacuous) return remove_run(spec);
  capacity_.note_end(record.measured.seconds, record.measured.cpu_seconds);
  // An attempt that broke has most often met an overloaded machine.
  if (record.measured.attempts > 1 || record.outcome == Outcome::broken) capacity_.limit_to(2);
  record.planned = {spec.seed, suite_stage, spec.options};
  record.measured.directory = directory.lexically_relative(setup_.out).string();
  add_planned_run(matrix_, record);
  SuiteRun run = read_suite_run(directory, record, tally_);
  run.was_interrupted = was_interrupted || may_be_cut_short;
  record.regression = learn_suite_run(planner_, batch, run, tally_);
  if (run.messages) (played_.messages ? *played_.messages : played_.messages.emplace()).add(*run.messages);
  tally_.add(record);
  played_.program = tally_.programs()[played_.system];
  if (!record.findings.empty()) played_.failures.push_back(record);
  console_.log(fmt::format("{}: {} after {:.1f} s, {:.1f} s of CPU, for {} tests from {}{}. {}", spec.id,
                           to_string(record.outcome), record.measured.seconds, record.measured.cpu_seconds,
                           batch.cases.size(), cases_[batch.cases.front()].name(),
                           batch.is_control ? " as a control" : "", harmless_line(record.sentence)));

  bool has_new_violation = false, has_miss = false;
  for (const RuleViolation& violation : run.violations)
    has_new_violation = broken_rules_.insert(violation.rule).second || has_new_violation;
  for (const std::size_t index : batch.cases) {
    const SuiteCase& one = cases_[index];
    has_miss = has_miss || one.is_undecided || (one.misses > 1 && one.passes == 0);
  }
  const bool has_broken = record.outcome == Outcome::broken;
  const bool is_kept =
      !record.findings.empty() || has_new_violation || has_broken || (has_miss && undecided_kept_++ < most_kept);
  if (!is_kept) remove_run(spec);
  announce_results();

  broken_in_a_row_ = record.outcome == Outcome::broken ? broken_in_a_row_ + 1 : 0;
  const bool has_never_run = broken_in_a_row_ == matrix_.runs.size();
  if (broken_in_a_row_ >= (has_never_run ? 2 : most_broken))
    pool_.fail_with(Error::environment("the system cannot be run: " + record.sentence,
                                       "`faultline doctor` and `faultline run` show more"));
  if (planner_.cases_left() == 0) pool_.finish();
}

void SuiteEngine::remove_run(const RunSpec& spec) {
  if (auto removed = live::remove_tree(setup_.out / "runs" / spec.id); !removed)
    console_.error(removed.error().to_string());
}

// The last ones are left to the result.
void SuiteEngine::announce_results() {
  if (planner_.cases_left() == 0 || pool_.has_stopped()) return;
  std::vector<std::string_view> tests;
  for (const suite::Test* test : suite::tests_in_order()) {
    if (!settled_.contains(test->name) && planner_.is_settled(test->name)) tests.push_back(test->name);
  }
  settled_.insert(tests.begin(), tests.end());
  setup_.on_settled(tests);
}

void SuiteEngine::show_progress() {
  console_.progress(fmt::format("{} s  {} to go  {} running", watch_.elapsed() / std::chrono::seconds(1),
                                reports::counted(planner_.cases_left(), "variant"),
                                reports::counted(pool_.running(), "cluster")));
}

}  // namespace faultline::campaign
