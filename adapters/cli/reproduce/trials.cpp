#include "trials.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/runner/record/conclude.hpp"
#include "commands.hpp"
#include "run/configure.hpp"
#include "targets/targets.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

Result<void> write_trial_files(const Reproducer& reproducer, const fs::path& directory) {
  std::error_code ignored;
  fs::create_directories(directory, ignored);
  Settings settings = reproducer.settings();
  if (!settings.given("endpoints")) settings.set("schedule", "schedule.json");
  settings.set("out", (directory / "runs").string());
  if (auto written = write_file(directory / "schedule.json", to_json(to_value(reproducer.schedule())) + "\n"); !written)
    return written;
  return write_file(directory / "run.toml", settings.to_toml());
}

Trial trial_of(const Reproducer& reproducer, const campaign::EndedJob& ended) {
  Trial trial{.outcome = read_outcome(ended.child.printed())};
  const int code = ended.end.exit_code;
  const bool has_run = !trial.outcome.directory.empty();
  if (has_run && code == invalid_exit && reproducer.is_shown_by(trial.outcome.findings)) {
    trial.kind = Trial::Kind::recurred;
  } else if (has_run && code == invalid_exit && reproducer.run.flag("online") && !reproducer.run.flag("keep-going")) {
    trial.kind = Trial::Kind::undecided;
    trial.why = "they stopped at another finding";
  } else if (has_run && (code == 0 || code == invalid_exit) && trial.outcome.harness_error.empty()) {
    trial.kind = Trial::Kind::missed;
  } else if (has_run && code == unknown_exit) {
    trial.kind = Trial::Kind::undecided;
    trial.why = trial.outcome.unknown_reason;
  } else {
    trial.why = clip(trial.outcome.harness_error, 600);
    if (trial.why.empty()) trial.why = fmt::format("the run exited with {}", code);
  }
  return trial;
}

}  // namespace

Trials::~Trials() { (void)live::remove_tree(scratch_).ok(); }

void Trials::start(const Reproducer& reproducer, std::function<void(const Trial&)> then) {
  const fs::path directory = scratch_ / std::to_string(++started_);
  if (auto written = write_trial_files(reproducer, directory); !written) return pool_.fail_with(written.error());
  // A run bounds its own waits, so this limit only ends one that hangs.
  const Duration limit = reproducer.run.duration("time-limit") * 4 + std::chrono::minutes(15);
  pool_.start(campaign::own_command({"run", (directory / "run.toml").string()}), directory, limit,
              [this, reproducer, directory, then = std::move(then)](const campaign::EndedJob& ended) {
                const Trial trial = trial_of(reproducer, ended);
                const bool was_cut_short = trial.kind == Trial::Kind::broken && (is_cancelling_ || has_stopped());
                if (!was_cut_short) then(trial);
                (void)live::remove_tree(directory).ok();
              });
}

void Trials::finish(const std::function<bool()>& is_enough, const std::function<void()>& start_more) {
  do {
    if (!is_cancelling_ && is_enough()) {
      is_cancelling_ = true;
      if (!has_stopped()) pool_.cancel_running();
    }
    if (start_more && !is_cancelling_ && !has_stopped()) start_more();
  } while (pool_.wait());
  is_cancelling_ = false;
}

Result<void> keep_trial(const Trial& trial, const fs::path& to, const std::string& focus) {
  std::error_code error;
  if (auto removed = live::remove_tree(to); !removed) return removed;
  fs::create_directories(to.parent_path(), error);
  fs::copy(trial.outcome.directory, to, fs::copy_options::recursive | fs::copy_options::copy_symlinks, error);
  if (error) return Error::environment(fmt::format("{}: cannot keep the run there: {}", to.string(), error.message()));
  // Its configuration must not send later runs into the scratch directory.
  auto settings = Settings::from_file(*find_verb("run"), (to / "run.toml").string());
  if (!settings) return settings.error();
  settings.value().unset("out");
  settings.value().set("schedule", fs::path(settings.value().text("schedule")).filename());
  if (auto written = write_file(to / "run.toml", settings.value().to_toml()); !written) return written;
  // After an interrupt the check would be cut short, and a run that did not start has no history.
  const auto directory = RunDirectory::open(to);
  if (interrupts() > 0 || !directory) return {};
  Console quiet(Settings::parse(*find_verb("doctor"), {"--quiet"}).value());
  const auto run =
      runner::conclude_recorded(recorded_config(settings.value()), directory.value(), quiet, {}, {.focus = focus});
  return run ? Result<void>() : run.error();
}

std::size_t trials_at_once(const Settings& run, const Settings& asked) {
  const auto described = described_by(run);
  const bool has_containers = described && described.value() && described.value()->containers;
  const bool exists_once = has_containers && described.value()->containers->compose.empty();
  if (exists_once || run.given("inventory") || run.given("endpoints")) return 1;
  if (asked.given("parallel")) return std::max<std::size_t>(1, asked.number("parallel"));
  // A live run mostly waits, while a deterministic one keeps a core busy.
  return std::min<std::size_t>(8, core_count() * (run.flag("deterministic") ? 1 : 2));
}

}  // namespace faultline::cli
