// faultline shrink RUN --faults: fewer and simpler faults under which a live run still fails in the same way.
//
// A candidate is a run of its own, in a process of its own, with the recorded configuration and the candidate's schedule. Live runs are
// not repeatable: the schedule as it was recorded is run first, several times, and the rate at which it fails says how often a candidate
// is run before it counts as one that passes. One failure is a proof, whatever the rate: a candidate that fails once is taken, and its
// run is kept.
#include <faultline/outcome.hpp>
#include <faultline/shrink_schedule.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <signal.h>

#include <algorithm>
#include <cmath>

#include "adapters/deterministic/kernel.hpp"
#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/process/process.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/runner/results/run_directory.hpp"
#include "adapters/runner/schedule_file.hpp"
#include "commands.hpp"
#include "exact_replay.hpp"
#include "files.hpp"
#include "options/units.hpp"
#include "recurrence.hpp"

namespace faultline::cli {

namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

class LiveShrinking {
 public:
  LiveShrinking(const Settings& settings, Console& console) : settings_(settings), console_(console) {}

  int go() {
    auto directory = RunDirectory::open(settings_.arguments()[0]);
    if (!directory) return fail(directory.error(), console_);
    folder_ = directory.value().path();
    auto run = Settings::from_file(*find_verb("run"), directory.value().file("run.toml").string());
    if (!run) return fail(run.error(), console_);
    // The schedule that a deterministic run was given repeats it exactly. The one that it recorded is another execution.
    const bool was_deterministic = run.value().flag("deterministic");
    const bool is_exact = was_deterministic && run.value().given("schedule");
    auto schedule =
        runner::read_schedule(is_exact ? fs::path(run.value().text("schedule")) : folder_ / "schedule.json", {});
    if (!schedule) return fail(schedule.error(), console_);
    const auto verdict = read_file(directory.value().file("verdict.json"));
    if (!verdict) return fail(verdict.error(), console_);
    outcome_ = read_outcome(verdict.value());
    if (outcome_.findings.empty()) {
      console_.result("The run does not fail. Nothing to shrink.\n");
      return 0;
    }
    if (auto kept =
            settings_.given("finding") ? keep_findings_named(outcome_, settings_.text("finding")) : Result<void>();
        !kept)
      return fail(kept.error(), console_);
    work_ = settings_.given("out") ? fs::path(settings_.text("out")) : folder_;
    if (schedule.value().decisions.empty()) return tell_that_no_fault_was_needed();
    run_.emplace(std::move(run).value());
    if (settings_.flag("deterministic")) run_->set("deterministic", "true");
    if (is_exact && !run_->given("prepare-for"))
      run_->set("prepare-for", join(runner::packages_of(schedule.value()), ","));
    // Without the recorded kernel, the failure is searched for on today's.
    if (auto found = was_deterministic ? use_recorded_kernel(folder_, console_) : Result<void>(); !found)
      console_.note(found.error().message);
    if (auto built = run_->flag("deterministic") ? deterministic::build_kernel_once(console_) : Result<void>(); !built)
      return fail(built.error(), console_);
    limit_ = settings_.given("time-limit") ? settings_.duration("time-limit") : std::chrono::minutes(10);
    const int code =
        shrink({.schedule = is_exact ? schedule.value() : aimed_at_roles(schedule.value()), .sizes = {}, .nodes = {}});
    (void)live::remove_tree(work_ / "candidate").ok();
    return code;
  }

 private:
  // How often a schedule that fails at rate `r` is run until it would have failed with a likelihood of 19 in 20.
  static std::size_t attempts_for(double r) {
    constexpr std::size_t most = 6;
    if (r >= 1) return 1;
    return std::clamp<std::size_t>(static_cast<std::size_t>(std::ceil(std::log(0.05) / std::log(1 - r))), 1, most);
  }

  int shrink(const Scenario& start) {
    constexpr std::size_t measured = 3;
    std::vector<std::string> classes;
    for (const Finding& finding : outcome_.findings) classes.push_back(finding.detector);
    console_.phase("shrink", fmt::format("{}  {} faults", join(classes, ", "), start.schedule.decisions.size()));
    const bool is_exact = run_->flag("deterministic");
    while ((is_exact ? failed_ == 0 && runs_ < 10 : runs_ < measured) && !over()) {
      // A run that was live, or whose programs have changed, may need another seed.
      if (is_exact && runs_ > 0) run_->set("seed", std::to_string(run_->number("seed") + 1));
      failed_ += fails_once(start.schedule) ? 1 : 0;
    }
    measured_ = runs_;
    if (failure_) return fail(*failure_, console_);
    // The run's tally is of any of its findings.
    if (!settings_.given("finding")) add_to_tally(folder_, measured_, failed_);
    if (failed_ == 0) return tell_that_it_passes();
    if (!is_exact) attempts_ = attempts_for(static_cast<double>(failed_) / static_cast<double>(measured_));
    const ShrinkOutcome outcome =
        shrink_schedule(start, [this](const Scenario& candidate) { return fails(candidate.schedule); },
                        {.candidates = settings_.number("candidates"), .stop = [this] { return over(); }});
    if (failure_) return fail(*failure_, console_);
    return tell(outcome);
  }

  bool over() const { return failure_ || interrupts() > 0 || watch_.elapsed() > limit_; }

  bool fails(const Schedule& schedule) {
    for (std::size_t i = 0; i < attempts_ && !over(); ++i) {
      if (fails_once(schedule)) return true;
    }
    return false;
  }

  // Runs it; a run that fails is moved to `shrunk` in the run directory, or below --out.
  bool fails_once(const Schedule& schedule) {
    console_.progress(fmt::format("{} runs  {} faults left", runs_, schedule.decisions.size()));
    const fs::path folder = work_ / "candidate";
    std::error_code ignored;
    (void)live::remove_tree(folder).ok();
    fs::create_directories(folder, ignored);
    if (auto written = write_candidate(schedule, folder); !written) {
      failure_ = written.error();
      return false;
    }
    const int code = run(folder);
    ++runs_;
    const auto printed = read_file(folder / "printed.json");
    if (!printed) return false;
    if (code == 64 || code == 3) ++broken_;
    const RunOutcome seen = read_outcome(printed.value());
    if (code != 1 || !share_a_finding(seen, outcome_) || seen.directory.empty()) return false;
    (void)live::remove_tree(work_ / "shrunk").ok();
    fs::rename(seen.directory, work_ / "shrunk", ignored);
    return true;
  }

  Result<void> write_candidate(const Schedule& schedule, const fs::path& folder) {
    if (auto written = write_file(folder / "schedule.json", to_json(to_value(schedule)) + "\n"); !written)
      return written;
    return write_file(folder / "run.toml", configuration(schedule, "schedule.json", folder / "runs"));
  }

  std::string configuration(const Schedule& schedule, const fs::path& file, const fs::path& out) const {
    Settings own = *run_;
    const auto packages = runner::packages_of(schedule);
    own.set("nemesis", packages.empty() ? "none" : join(packages, ","));
    own.set("schedule", file.string());
    own.set("out", out.string());
    return own.to_toml();
  }

  // Its exit code. A run that is no longer wanted ends in order, as by Ctrl-C.
  int run(const fs::path& folder) {
    auto child = Child::start({.program = own_program(),
                               .words = {"run", (folder / "run.toml").string(), "--json", "--quiet"},
                               .path_first = "",
                               .out = folder / "printed.json",
                               .err = folder / "said.txt"});
    if (!child) {
      failure_ = child.error();
      return 3;
    }
    constexpr Duration patience = std::chrono::seconds(30);
    std::optional<Duration> asked;
    for (;;) {
      if (const auto end = child.value().ended()) return asked ? 130 : end->exit_code;
      if (!asked && over()) {
        child.value().signal(SIGTERM);
        asked = watch_.elapsed();
      }
      if (asked && watch_.elapsed() > *asked + patience) return 130;
      wait_for_any({&child.value()}, std::chrono::milliseconds(500));
    }
  }

  int tell_that_no_fault_was_needed() {
    const std::string text = "The run failed without any fault, so there is none to remove.";
    if (console_.json()) {
      const Json object{{"schema", 1}, {"verdict", "invalid"}, {"exit_code", 1}, {"reason", text}, {"decisions", 0}};
      console_.result(object.dump(2) + "\n");
    } else {
      const std::string next = "`" + command_on("shrink", folder_) + "` finds the operations that prove it.\n";
      console_.result(text + "\n" + (outcome_.findings.front().is_of_nodes() ? "" : next));
    }
    return 1;
  }

  int tell_that_it_passes() {
    const std::string text =
        fmt::format("the same faults did not make it fail again in {} run{}{}", measured_, measured_ == 1 ? "" : "s",
                    broken_ > 0 ? fmt::format(", {} of which could not be finished", broken_) : "");
    if (console_.json()) {
      const Json object{{"schema", 1},   {"verdict", "unknown"},  {"exit_code", 2},   {"reason", text},
                        {"runs", runs_}, {"measured", measured_}, {"failed", failed_}};
      console_.result(object.dump(2) + "\n");
    } else {
      console_.result(text + "\nNothing was shrunk.\n");
    }
    return interrupts() > 0 ? 130 : 2;
  }

  int tell(const ShrinkOutcome& outcome) {
    const Schedule& schedule = outcome.scenario.schedule;
    const fs::path shrunk = work_ / "shrunk";
    const fs::path file = shrunk / "schedule.json", toml = shrunk / "run.toml";
    // What is kept is what was asked for, not how the run at hand resolved it.
    for (const auto& written : {write_file(file, to_json(to_value(schedule)) + "\n"),
                                write_file(toml, configuration(schedule, file.filename(), run_->text("out")))}) {
      if (!written) console_.error(written.error().to_string());  // what was found is told all the same
    }
    const std::string repro = command_on("run", toml);
    if (console_.json()) {
      const Json object{{"schema", 1},
                        {"verdict", "invalid"},
                        {"exit_code", 1},
                        {"run", shrunk.string()},
                        {"decisions", schedule.decisions.size()},
                        {"removed", outcome.removed},
                        {"runs", runs_},
                        {"measured", measured_},
                        {"failed", failed_},
                        {"kinds", runner::packages_of(schedule)},
                        {"one_minimal", outcome.minimal},
                        {"repro", repro}};
      console_.result(object.dump(2, ' ', false, Json::error_handler_t::replace) + "\n");
    } else {
      console_.result(
          fmt::format("{}\nthe original schedule failed in {} of {} runs; a smaller one counts as passing after "
                      "{}\nkept:   {}\nrepro:  {}\n",
                      outcome.text, failed_, measured_, attempts_, shrunk.string(), repro));
    }
    return interrupts() > 0 ? 130 : 1;
  }

  const Settings& settings_;
  Console& console_;
  fs::path folder_, work_;  // of the run; where `shrunk` goes
  std::optional<Settings> run_;
  RunOutcome outcome_;  // of the recorded run
  Duration limit_{};
  Stopwatch watch_;
  std::size_t runs_ = 0, measured_ = 0, failed_ = 0, broken_ = 0, attempts_ = 1;
  std::optional<Error> failure_;
};

}  // namespace

int shrink_live(const Settings& settings, Console& console) { return LiveShrinking(settings, console).go(); }

}  // namespace faultline::cli
