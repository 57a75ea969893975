#include "suite_engine.hpp"

#include <faultline/formats.hpp>
#include <faultline/rng.hpp>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "hunt_directory.hpp"
#include "run_facts.hpp"

namespace faultline::campaign {
namespace {

// Returns what the run says of the names by which it inferred the status, if it did that.
std::string inferred_status_in(const std::filesystem::path& run) {
  const auto text = read_file(run / "verdict.json");
  const auto verdict = text ? parse_json(text.value()) : text.error();
  const Value names = verdict ? verdict.value().get("versions").get("inferred status") : Value();
  return names.is_string() ? "inferred status: " + harmless_line(names.as_text()) : "";
}

}  // namespace

SuiteEngine::SuiteEngine(Matrix& matrix, SuiteCases& cases, FindingTally& tally, Setup setup, Progress& console)
    : matrix_(matrix),
      cases_(cases),
      tally_(tally),
      setup_(std::move(setup)),
      console_(console),
      planner_(cases, /*repeats=*/3),
      capacity_(setup_.parallel) {}

PoolEnd SuiteEngine::run() {
  console_.phase("suite");
  for (start_next(); pool_.wait(); start_next()) show_progress();
  std::error_code is_in_use;
  for (const char* name : {"work", "runs"}) std::filesystem::remove(setup_.out / name, is_in_use);
  return pool_.end();
}

void SuiteEngine::start_next() {
  if (!capacity_.has_room(pool_.running()) || pool_.has_stopped() || !planner_.has_next()) return;
  capacity_.note_start();
  const std::uint64_t seed = Rng(setup_.seed).fork(++runs_begun_).next() >> 33;
  const SuiteBatch batch = planner_.next(capacity_.jobs(), seed);
  RunSpec spec{.id = fmt::format("{}-{:03}", began_, runs_begun_),
               .target = matrix_.hunt->target,
               .seed = seed,
               .options = batch.options};
  spec.options.insert(setup_.options.begin(), setup_.options.end());
  spec.options["time-limit"] = fmt::format("{}s", batch.time_limit / std::chrono::seconds(1));
  const auto schedule = write_schedule(setup_.out, spec.id, batch.schedule);
  if (!schedule) return pool_.fail_with(schedule.error());
  spec.options["schedule"] = schedule.value();
  start_run(pool_, matrix_,
            {.spec = spec,
             .campaign = setup_.out,
             .at_once = capacity_.jobs(),
             .disk_bytes = disk_for_a_job,
             .retries_late_run = false,
             .extra_time = batch.time_limit,
             .then = [this, spec, batch](EndedRun ended) { finish_run(spec, batch, std::move(ended)); }});
}

void SuiteEngine::finish_run(const RunSpec& spec, const SuiteBatch& batch, EndedRun ended) {
  constexpr std::size_t most_broken = 5, most_kept = 10;
  const std::filesystem::path directory = ended.directory.empty() ? ended.attempt : ended.directory;
  Record& record = ended.record;
  capacity_.note_end(record.measured.seconds, record.measured.cpu_seconds);
  record.planned = {spec.seed, suite_stage, spec.options};
  record.measured.directory = directory.lexically_relative(setup_.out).string();
  add_planned_run(matrix_, record);
  planner_.learn(batch, {record, tally_.identify(record), test_episodes_in(directory), record.measured.directory});
  tally_.add(record);
  console_.log(fmt::format("{}: {} after {:.1f} s, {:.1f} s of CPU, for {} tests. {}", spec.id,
                           to_string(record.outcome), record.measured.seconds, record.measured.cpu_seconds,
                           batch.cases.size(), harmless_line(record.sentence)));

  if (const std::string names = inferred_status_in(directory); !names.empty() && announced_notes_.insert(names).second)
    console_.note(names);

  bool has_miss = false;
  for (const std::size_t index : batch.cases) {
    const SuiteCase& one = cases_[index];
    has_miss = has_miss || one.is_undecided || (one.misses > 1 && one.passes == 0);
    if (one.has_failed_alone && !one.is_known && announced_.insert(one.test).second)
      console_.note("failed: " + one.name());
  }
  std::error_code ignored;
  std::filesystem::remove(spec.options.at("schedule"), ignored);
  const bool is_kept = !record.findings.empty() || (has_miss && undecided_kept_++ < most_kept);
  if (auto removed = is_kept ? Result<void>() : live::remove_tree(setup_.out / "runs" / spec.id); !removed)
    console_.error(removed.error().to_string());

  broken_in_a_row_ = record.outcome == Outcome::broken ? broken_in_a_row_ + 1 : 0;
  const bool has_never_run = broken_in_a_row_ == matrix_.runs.size();
  if (broken_in_a_row_ >= (has_never_run ? 2 : most_broken))
    pool_.fail_with(Error::environment("the system cannot be run: " + record.sentence,
                                       "`faultline doctor` and `faultline run` show more"));
}

void SuiteEngine::show_progress() {
  console_.progress(fmt::format("variants left: {}  failed tests: {}  clusters: {} running, {} done",
                                planner_.cases_left(), announced_.size(), pool_.running(), matrix_.runs.size()));
}

}  // namespace faultline::campaign
