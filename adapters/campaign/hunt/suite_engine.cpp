#include "suite_engine.hpp"

#include <faultline/outcome.hpp>
#include <faultline/rng.hpp>

#include <fmt/format.h>

#include <set>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "hunt_directory.hpp"
#include "reports/suite/suite_report.hpp"
#include "reports/words.hpp"
#include "run_facts.hpp"

namespace faultline::campaign {
namespace {

// An interrupted run still checks its history. Returns false if it did not get that far.
bool take_verdict_of_interrupted(Record& record, const std::filesystem::path& run) {
  const auto text = read_file(run / "verdict.json");
  RunOutcome outcome = text ? faultline::read_outcome(text.value()) : RunOutcome();
  record.findings = std::move(outcome.findings);
  record.outcome = record.findings.empty() ? Outcome::valid : Outcome::invalid;
  return !record.findings.empty() || outcome.history_verdict == VerdictKind::valid;
}

}  // namespace

SuiteEngine::SuiteEngine(Matrix& matrix, SuiteCases& cases, FindingTally& tally, Setup setup, Progress& console)
    : matrix_(matrix),
      cases_(cases),
      tally_(tally),
      setup_(std::move(setup)),
      console_(console),
      planner_(cases, SuitePlanner::Use::suite, matrix.baseline),
      capacity_(setup_.parallel) {}

PoolEnd SuiteEngine::run() {
  console_.phase("suite");
  for (start_next(); pool_.wait(); start_next()) show_progress();
  std::string_view reason = reports::out_of_budget;
  if (pool_.has_stopped()) reason = pool_.end().interrupted ? "the suite was interrupted" : "the suite stopped early";
  planner_.drop_open_cases(reason);
  std::error_code is_in_use;
  for (const std::string& schedule : schedules_) std::filesystem::remove(schedule, is_in_use);
  for (const char* name : {"work", "runs"}) std::filesystem::remove(setup_.out / name, is_in_use);
  return pool_.end();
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
  spec.options["time-limit"] = fmt::format("{}s", batch.time_limit / std::chrono::seconds(1));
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
             .then = [this, spec, batch](EndedRun ended) { finish_run(spec, batch, std::move(ended)); }});
}

void SuiteEngine::finish_run(const RunSpec& spec, const SuiteBatch& batch, EndedRun ended) {
  constexpr std::size_t most_broken = 5, most_kept = 10;
  const std::filesystem::path directory = ended.directory.empty() ? ended.attempt : ended.directory;
  Record& record = ended.record;
  const bool was_interrupted = pool_.end().interrupted && record.outcome == Outcome::broken;
  if (was_interrupted && !take_verdict_of_interrupted(record, directory)) return remove_run(spec);
  capacity_.note_end(record.measured.seconds, record.measured.cpu_seconds);
  // An attempt that broke has most often met an overloaded machine.
  if (record.measured.attempts > 1 || record.outcome == Outcome::broken) capacity_.limit_to(2);
  record.planned = {spec.seed, suite_stage, spec.options};
  record.measured.directory = directory.lexically_relative(setup_.out).string();
  add_planned_run(matrix_, record);
  SuiteRun run = read_suite_run(directory, record, tally_);
  run.was_interrupted = was_interrupted;
  record.regression = learn_suite_run(planner_, batch, run, tally_);
  if (run.messages) (messages_ ? *messages_ : messages_.emplace()).add(*run.messages);
  tally_.add(record);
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
  const bool is_kept = !record.findings.empty() || has_new_violation || (has_miss && undecided_kept_++ < most_kept);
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
  if (!tests.empty()) setup_.on_settled(tests);
}

void SuiteEngine::show_progress() {
  std::set<std::string_view> open_tests;
  for (const SuiteCase& one : cases_) {
    if (one.lack.empty() && !settled_.contains(one.test)) open_tests.insert(one.test);
  }
  console_.progress(fmt::format("{} s  {} to go  {} running", watch_.elapsed() / std::chrono::seconds(1),
                                reports::counted(open_tests.size(), "test"),
                                reports::counted(pool_.running(), "cluster")));
}

}  // namespace faultline::campaign
