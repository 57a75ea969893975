// faultline run: makes the configuration, hands it to the runner, and prints the result.
#include <fmt/format.h>

#include <unistd.h>

#include <cstdio>

#include <faultline/formats.hpp>

#include "adapters/options/units.hpp"
#include "adapters/run/missing_faults.hpp"
#include "adapters/run/runner.hpp"
#include "adapters/run/schedule_file.hpp"
#include "check/judge.hpp"
#include "commands.hpp"
#include "configure.hpp"
#include "disk_mechanism.hpp"
#include "features.hpp"
#include "targets/targets.hpp"

namespace faultline::cli {
namespace {

// An ordinary user's run may move into namespaces in which no browser works, so this shell starts before it does.
class PageOpener {
 public:
  explicit PageOpener(bool is_wanted) : is_wanted_(is_wanted) {
    // NOLINTNEXTLINE(cert-env33-c): The command is a constant.
    if (is_wanted && ::geteuid() != 0) shell_.reset(::popen(R"(read -r page && { xdg-open "$page" & })", "we"));
  }

  void open(const std::filesystem::path& page, Console& console) const {
    if (shell_) {
      std::fputs((std::filesystem::absolute(page).string() + "\n").c_str(), shell_.get());
    } else if (is_wanted_) {
      open_in_browser(page, console);
    }
  }

 private:
  const bool is_wanted_;
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> shell_{nullptr, ::pclose};
};

int print_run(const runner::FinishedRun& run, const PageOpener& opener, Console& console, const Afterword& afterword) {
  if (const auto footer = afterword ? afterword(run.report) : std::optional<std::string>("")) {
    if (!console.json() && !run.report.story.empty()) console.result(join(run.report.story, "\n") + "\n");
    footer->empty() ? print_result(run.report, console) : print_result(run.report, *footer, console);
    opener.open(std::filesystem::path(run.outcome.directory) / "report.html", console);
  }
  return exit_code(run.outcome);
}

struct PreparedRun {
  runner::RunConfig config;
  runner::RunPlan plan;
};

Result<PreparedRun> prepare(const Settings& settings, const Schedule* schedule, Console& console) {
  auto config = configure_run(settings, schedule, console);
  if (!config) return config.error();
  for (const FeatureHooks* hooks : feature_hooks()) {
    if (const auto completed = hooks->complete_schedule(config.value())) return prepare(settings, &*completed, console);
  }
  auto plan = runner::prepare_run(config.value(), console);
  if (!plan) return plan.error();
  return PreparedRun{std::move(config).value(), std::move(plan).value()};
}

// A machine with disk images would have kept the power losses that the second start has dropped.
void note_missing_images(runner::RunConfig first, runner::FaultConfig& second) {
  if (!first.faults.has("power") || second.has("power")) return;
  first.faults.uses_disk_images = true;
  const auto images = runner::machine_can_inject(first, "power");
  if (images) return;
  second.missing.push_back(runner::missing_fault("power", images.error()));
  second.missing.back().reason.insert(0, second.unseen_writes + ", and ");
}

// How a system writes shows only once it runs. If its power losses cannot work as configured, the run starts anew.
Result<runner::FinishedRun> execute(const PreparedRun& first, const Settings& settings, const Schedule* schedule,
                                    Console& console, const runner::OnMissingFaults& on_missing_faults) {
  std::optional<PreparedRun> second;
  const auto choose_anew = [&](const std::string& reason) {
    for (const Settings& choice : settings_for_unseen_writes(settings, first.config)) {
      auto prepared = prepare(choice, schedule, console);
      if (!prepared) continue;
      second = std::move(prepared).value();
      second->config.faults.unseen_writes = reason;
      for (const TestGoal& missing : first.config.faults.missing) add_goal(second->config.faults.missing, missing);
      note_missing_images(first.config, second->config.faults);
      const bool has_images = second->config.faults.uses_disk_images;
      console.note(fmt::format("{}; starting again {}", harmless_line(reason),
                               has_images ? "on disk images" : "without the faults that need it"));
      return true;
    }
    return false;
  };
  const std::string& expected = first.config.faults.expected_unseen_writes;
  if (expected.empty() || !choose_anew(expected)) {
    auto run = runner::execute_run(first.config, first.plan, console, choose_anew, on_missing_faults);
    if (!second) return run;
  }
  return runner::execute_run(second->config, second->plan, console, {}, on_missing_faults);
}

Settings without_faults(Settings settings, const runner::FaultConfig& faults, const std::vector<TestGoal>& missing) {
  const bool has_preset = settings.given("preset");
  std::vector<std::string> groups = has_preset ? settings.list("without") : faults.packages;
  for (const TestGoal& fault : missing) {
    std::erase(groups, fault.name);
    if (has_preset) groups.push_back(fault.name);
  }
  if (has_preset) {
    settings.set("without", join(groups, ","));
    return settings;
  }
  settings.set("nemesis", join(groups, ","));
  if (!settings.given("require-faults")) settings.set("require-faults", "none");
  return settings;
}

// What remote hosts can do shows only once they are reached. If they lack a fault that nobody has named, the run starts anew.
Result<runner::FinishedRun> execute_on_hosts(const PreparedRun& first, const Settings& settings,
                                             const Schedule* schedule, Console& console) {
  std::vector<TestGoal> missing;
  auto run = execute(first, settings, schedule, console, [&](const auto& faults) { missing = faults; });
  if (missing.empty()) return run;
  const Settings fewer = without_faults(settings, first.config.faults, missing);
  auto second = prepare(fewer, schedule, console);
  if (!second) return run;
  console.note(harmless_line(run.error().message) + "; starting again without what the hosts lack");
  const auto starts = confirm_run(second.value().config, settings.flag("yes"), console);
  if (!starts) return starts.error();
  second.value().config.faults.missing = std::move(missing);
  return execute(second.value(), fewer, schedule, console, {});
}

int run_and_print(Settings settings, const Schedule* schedule, Console& console, const Afterword& afterword) {
  settings.set("seed", std::to_string(settings.given("seed") ? settings.number("seed") : random_seed()));
  const auto prepared = prepare(settings, schedule, console);
  if (!prepared) return fail(prepared.error(), console);
  const runner::RunConfig& config = prepared.value().config;
  const auto starts = confirm_run(config, settings.flag("yes"), console);
  if (!starts) return fail(starts.error(), console);
  if (!starts.value()) return 0;
  const PageOpener opener(settings.flag("open"));
  const auto run = execute_on_hosts(prepared.value(), settings, schedule, console);
  const int code = run ? print_run(run.value(), opener, console, afterword) : fail(run.error(), console);
  return config.is_deterministic && interrupts() > 0 && code != invalid_exit ? interrupted_exit : code;
}

}  // namespace

int run_command(Settings settings, Console& console) { return run_and_tell(std::move(settings), console, {}); }

int run_and_tell(Settings settings, Console& console, const Afterword& afterword) {
  if (!settings.given("schedule")) return run_and_print(std::move(settings), nullptr, console, afterword);
  if (auto present = require_features(settings); !present) return fail(present.error(), console);
  const auto schedule = runner::read_schedule(schedule_path(settings), known_nodes(settings));
  if (!schedule) return fail(schedule.error(), console);
  auto named = settings.list("nemesis");
  std::erase(named, "none");
  if (settings.given("nemesis") && !std::ranges::is_permutation(named, runner::packages_of(schedule.value()))) {
    return fail(
        Error::bad_input(fmt::format("--nemesis {} cannot be used with --schedule, which lists all faults of a run",
                                     settings.text("nemesis")),
                         "remove one of them"),
        console);
  }
  return run_and_print(std::move(settings), &schedule.value(), console, afterword);
}

int run_schedule(Settings settings, const Schedule& schedule, Console& console, const Afterword& afterword) {
  return run_and_print(std::move(settings), &schedule, console, afterword);
}

}  // namespace faultline::cli
