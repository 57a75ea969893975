#include "trials.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/cli/console.hpp"
#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/run/record/conclude.hpp"
#include "adapters/run/results/stored_run.hpp"

namespace faultline::triage {
namespace {

namespace fs = std::filesystem;

Result<void> write_trial_files(const Reproducer& reproducer, const fs::path& directory) {
  std::error_code ignored;
  fs::create_directories(directory, ignored);
  cli::Request options = reproducer.request();
  if (!options.endpoints.is_given()) options.schedule.set(runner::given_schedule_file);
  options.ignore_unused.set(true);  // The run has taken place with these options, whether it has used them or not.
  options.out.set(directory / "runs");
  const std::string schedule = to_json(to_value(reproducer.schedule())) + "\n";
  if (auto written = write_file(directory / runner::given_schedule_file, schedule); !written) return written;
  return write_file(directory / "run.toml", options.to_toml(/*with_defaults=*/false));
}

Trial judge_trial(const Reproducer& reproducer, RunOutcome outcome) {
  Trial trial{.outcome = std::move(outcome)};
  const RunOutcome& seen = trial.outcome;
  if (seen.is_interrupted) {
    trial.why = "the run was interrupted";
  } else if (reproducer.is_shown_by(seen.findings)) {
    trial.kind = Trial::Kind::recurred;
  } else if (!seen.findings.empty() && reproducer.run.online() && !reproducer.run.keep_going()) {
    trial.kind = Trial::Kind::undecided;
    trial.why = "they stopped at another finding";
  } else if (!seen.harness_error.empty() || seen.directory.empty()) {
    trial.why = seen.harness_error.empty() ? "it left no result" : clip(seen.harness_error, 600);
  } else if (seen.findings.empty() && !seen.unknown_reason.empty()) {
    trial.kind = Trial::Kind::undecided;
    trial.why = seen.unknown_reason;
  } else {
    trial.kind = Trial::Kind::missed;
  }
  return trial;
}

}  // namespace

Trials::~Trials() {
  if (!watched_) (void)live::remove_tree(scratch_).ok();
}

void Trials::start(Reproducer reproducer, std::function<void(const Trial&)> then) {
  if (keeps_going_ && reproducer.run.online()) reproducer.run.keep_going.set(true);
  const auto report = [this, reproducer, then = std::move(then)](const RunOutcome& outcome) {
    const Trial trial = judge_trial(reproducer, outcome);
    has_reported_ = true;
    keeps_going_ = keeps_going_ || trial.stopped_at_another_finding();
    const bool was_cut_short = trial.kind == Trial::Kind::broken && (is_cancelling_ || has_stopped());
    if (!was_cut_short) then(trial);
  };
  watched_ ? watched_(reproducer, report) : start_process(reproducer, report);
}

void Trials::start_process(const Reproducer& reproducer, ReportOutcome report) {
  const fs::path directory = scratch_ / std::to_string(++started_);
  if (auto written = write_trial_files(reproducer, directory); !written) return pool_.fail_with(written.error());
  // A run bounds its own waits, so this limit only ends one that hangs.
  const Duration limit = reproducer.run.time_limit() * 4 + std::chrono::minutes(15);
  pool_.start(campaign::own_command({"run", (directory / "run.toml").string()}), directory, limit,
              [directory, report = std::move(report)](const campaign::EndedJob& ended) {
                report(runner::StoredRun::of_text(ended.child.printed()).outcome());
                (void)live::remove_tree(directory).ok();
              });
}

void Trials::finish(const std::function<bool()>& is_enough, const std::function<void()>& start_more) {
  do {
    has_reported_ = false;
    if (!is_cancelling_ && is_enough()) {
      is_cancelling_ = true;
      if (!has_stopped()) pool_.cancel_running();
    }
    if (start_more && !is_cancelling_ && !has_stopped()) start_more();
  } while (pool_.wait() || has_reported_);
  is_cancelling_ = false;
}

Result<void> keep_trial(const Trial& trial, const fs::path& to, const std::string& focus) {
  std::error_code error;
  if (auto removed = live::remove_tree(to); !removed) return removed;
  fs::create_directories(to.parent_path(), error);
  fs::copy(trial.outcome.directory, to, fs::copy_options::recursive | fs::copy_options::copy_symlinks, error);
  if (error) return Error::environment(fmt::format("{}: cannot keep the run there: {}", to.string(), error.message()));
  auto options = read_stored_request(to / "run.toml");
  if (!options) return options.error();
  options.value() = movable_request(std::move(options).value());
  if (auto written = write_file(to / "run.toml", options.value().to_toml(/*with_defaults=*/false)); !written)
    return written;
  // After an interrupt the check would be cut short, and a run that did not start has no history.
  const auto directory = runner::RunDirectory::open(to);
  if (interrupts() > 0 || !directory) return {};
  cli::Console quiet(cli::Request::parse(*cli::find_verb("suite"), {"--quiet"}).value());
  const auto run =
      runner::conclude_recorded(cli::recorded_config(options.value()), directory.value(), quiet, {}, {.focus = focus});
  return run ? Result<void>() : run.error();
}

}  // namespace faultline::triage
