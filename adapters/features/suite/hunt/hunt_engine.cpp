#include "hunt_engine.hpp"

#include <fmt/format.h>

#include <faultline/formats.hpp>
#include <limits>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "history/base/phrases.hpp"
#include "run_facts.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;
using std::chrono::minutes;

constexpr std::size_t most_broken_in_a_row = 5;

}  // namespace

HuntEngine::HuntEngine(Matrix& matrix, HuntState& state, const HuntOffer& offer, CampaignFolder& folder,
                       Progress& console, std::function<void()> publish)
    : matrix_(matrix),
      state_(state),
      folder_(folder),
      console_(console),
      publish_(std::move(publish)),
      tally_(matrix, folder.header().began.substr(0, 10)),
      retention_(matrix, tally_, folder.path(), disk_for_a_job),
      planner_(matrix, state, tally_, offer),
      capacity_(offer.most_at_once == 1 ? 1 : matrix.budget.parallel),
      spent_before_(from_seconds(state.seconds)) {
  for (std::size_t index = 0; Record record : folder.earlier_records()) {
    record.index = index++;
    tally_.add(record);
    planner_.start_settings().add_run(record);
  }
  state_.workloads = offer.workloads;
}

PoolEnd HuntEngine::run() {
  console_.phase("hunt");
  state_.is_finished = false;
  recover_runs();
  save();
  for (start_next(); pool_.wait(); start_next()) show_progress();
  state_.is_finished = !pool_.has_stopped();
  save();
  return pool_.end();
}

Duration HuntEngine::usual_run() const {
  return runs_ended_ == 0 ? Duration() : from_seconds(run_seconds_ / static_cast<double>(runs_ended_));
}

// A heavy system is idle between its restarts, and then needs all that it can get.
double HuntEngine::most_jobs_per_core() const {
  if (planner_.overhead(matrix_.budget.total - spent()) <= std::chrono::seconds(10))
    return std::numeric_limits<double>::infinity();
  return run_cpu_seconds_ > 0 ? run_seconds_ / run_cpu_seconds_ : 1;
}

void HuntEngine::start_next() {
  std::size_t busy = pool_.running();
  for (const auto& [id, allowance] : shrinking_) busy += allowance.runs_at_once - 1;
  capacity_.limit_to(most_jobs_per_core());
  if (!capacity_.has_room(busy) || pool_.has_stopped()) return;
  if (!pool_.require_space(folder_.path(), disk_for_a_job) || start_bundling()) return;
  capacity_.note_start();
  const Duration left = matrix_.budget.total - spent();
  if (start_shrinking() || !planner_.has_next(left)) return;
  PlannedRun planned = planner_.next(left);
  if (planned.tests) {
    const auto schedule = write_schedule(folder_.path(), planned.spec.id, planned.tests->schedule);
    if (!schedule) return pool_.fail_with(schedule.error());
    planned.spec.options["schedule"] = schedule.value();
  }
  RunSpec spec = planned.spec;
  if (spec.options.contains("preset") && planned.stage != usual_stage && planned.stage != slow_failover_stage)
    spec.options["experience"] = fs::absolute(folder_.path() / "hunt.json");
  activity_.add_run(folder_.path() / "runs" / spec.id,
                    fmt::format("{} on the workload {}", stage_text(planned.stage), spec.options.at("workload")));
  start_run(pool_, matrix_,
            {.spec = std::move(spec),
             .campaign = folder_.path(),
             .at_once = capacity(),
             .disk_bytes = disk_for_a_job,
             .retries_late_run = false,
             .extra_time = planned.lasts,
             .then = [this, planned](EndedRun ended) { finish_run(planned, std::move(ended)); }});
}

void HuntEngine::finish_run(const PlannedRun& planned, EndedRun ended) {
  const Record record = ended.record;
  activity_.remove_run(folder_.path() / "runs" / planned.spec.id);
  ++runs_ended_;
  run_seconds_ += record.measured.seconds;
  run_cpu_seconds_ += record.measured.cpu_seconds;
  state_.cpu_seconds += record.measured.cpu_seconds;
  if (planned.tests && record.operations == 0 && record.findings.empty() &&
      planner_.walks().give_up_single_node(*planned.tests)) {
    (void)live::remove_tree(folder_.path() / "runs" / planned.spec.id).ok();
    return console_.note("a cluster of one node does not serve, so the hunt leaves that size out");
  }
  add_run(planned, std::move(ended));
  save();
  broken_in_a_row_ = record.outcome == Outcome::broken ? broken_in_a_row_ + 1 : 0;
  if (broken_in_a_row_ >= most_broken_in_a_row ||
      (broken_in_a_row_ > 0 && record.operations == 0 && planned.stage == usual_stage))
    pool_.fail_with(Error::environment("the system cannot be run: " + record.sentence,
                                       "`faultline doctor` and `faultline run` show more"));
}

void HuntEngine::add_run(const PlannedRun& planned, EndedRun ended) {
  const RunSpec& spec = planned.spec;
  const fs::path directory = ended.directory.empty() ? ended.attempt : ended.directory;
  const fs::path all_attempts = folder_.path() / "runs" / spec.id;
  const Value landmarks = parse_json(read_file(directory / "landmarks.json").value_or("")).value_or({});
  Record& record = ended.record;
  record.planned = {spec.seed, planned.stage, spec.options, sampled_settings_in(directory, spec.options)};
  if (const auto blamed = planner_.start_settings().add_run(record); !blamed.empty()) {
    record.sentence = fmt::format("The cluster does not start with the sampled {}, which later runs leave out: {}",
                                  join(blamed, " or "), record.sentence);
    broken_in_a_row_ = 0;
  }
  add_planned_run(matrix_, record);
  if (planned.tests) {
    const SuiteRun run = read_suite_run(directory, record, tally_);
    if (planned.stage == walks_stage) {
      planner_.walks().learn(*planned.tests, run);
    } else {
      record.regression = learn_suite_run(planner_.suite(), *planned.tests, run, tally_);
      planner_.learn_roles(run);
      // It has only shown that the suite does not apply, and so is no run that lacks a verdict.
      if (planner_.lacks_roles() && record.outcome == Outcome::unknown && (record.vacuous || record.operations == 0)) {
        matrix_.runs.pop_back();
        return (void)live::remove_tree(all_attempts).ok();
      }
    }
  }
  const bool is_kept = retention_.keeps(record, adopt_findings(record, directory, landmarks));
  if (is_kept) record.measured.directory = directory.lexically_relative(folder_.path()).string();
  if (auto written = folder_.append(record); !written) {
    matrix_.runs.pop_back();
    return pool_.fail_with(written.error());
  }
  if (auto removed = is_kept ? Result<void>() : live::remove_tree(all_attempts); !removed)
    console_.error(removed.error().to_string());
  tally_.add(record);
  planner_.learn(planned, record, landmarks);
}

void HuntEngine::save() {
  state_.seconds = seconds_of(spent());
  if (auto written = write_hunt_state(folder_.path(), state_); !written) pool_.fail_with(written.error());
}

// The pages are written when there is news, and every minute.
void HuntEngine::show_progress() {
  const auto clock = [](Duration time) {
    return fmt::format("{}:{:02}", time / minutes(1), time % minutes(1) / std::chrono::seconds(1));
  };
  std::string activity = activity_.text();
  if (activity.empty() && !shrinking_.empty()) activity = "a finding again, with fewer faults";
  console_.progress(fmt::format("{} / {}  {} found{}{}", clock(spent()), clock(matrix_.budget.total),
                                state_.findings.size(), activity.empty() ? "" : "  trying: ", harmless_line(activity)));
  if (pool_.has_stopped() || !(std::exchange(has_news_, false) || watch_.elapsed() >= next_page_)) return;
  publish_();
  next_page_ = watch_.elapsed() + minutes(1);
}

}  // namespace faultline::campaign
