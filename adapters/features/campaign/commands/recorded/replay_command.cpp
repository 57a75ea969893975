// faultline replay: the same again. A simulated run step by step, which its hash proves; a live run's schedule live, where the system may
// answer otherwise; and either one's schedule in the other world, where that world has all of its faults.
#include <faultline/formats.hpp>
#include <faultline/schedule.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "adapters/cli/judge.hpp"
#include "adapters/features/campaign/commands/reproduce/confirm.hpp"
#include "adapters/features/campaign/commands/reproduce/tested_system.hpp"
#include "adapters/features/campaign/feature.hpp"
#include "adapters/features/campaign/triage/replay.hpp"
#include "adapters/features/simulator/commands/repeat.hpp"
#include "adapters/features/simulator/commands/simulated.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/schedule_file.hpp"
#include "exact_replay.hpp"
#include "other_world.hpp"
#include "reports/outcome.hpp"

namespace faultline::cli {

namespace {

using triage::Reproducer;

Result<Schedule> schedule_in(const RunDirectory& directory) {
  return runner::read_schedule(directory.file("schedule.json"));
}

// --- simulated -------------------------------------------------------------------------------------------------------------------------

// Every fault must exist in the other world; those that do not are named.
Result<void> all_exist(const Schedule& schedule, std::string_view world,
                       const std::function<Result<void>(const Fault&)>& exists) {
  std::vector<std::string> missing;
  std::string reason;
  for (const Decision& decision : schedule.decisions) {
    const auto known = exists(decision.fault);
    if (known) continue;
    if (reason.empty()) reason = known.error().message;
    if (std::find(missing.begin(), missing.end(), decision.fault.kind) == missing.end())
      missing.push_back(decision.fault.kind);
  }
  if (missing.empty()) return {};
  return Error::bad_input(
      fmt::format("this schedule cannot be performed {}: it has {} ({})", world, join(missing, ", "), reason),
      "shrink the run first, or replay it without --in");
}

// --- live ------------------------------------------------------------------------------------------------------------------------------

// Replays live, up to --tries times, until the finding recurs. Every try that fails is printed, and the worst decides.
// The tries are counted in the reproducer's rate.
int replay_live(Reproducer& reproducer, const Request& asked, Console& console) {
  triage::Replay replay(reproducer, asked.tries.is_given() ? asked.tries() : 1);
  std::string failed_try;  // the verdict of the last try that had only other findings
  const auto judge = [&](const triage::ReportOutcome& report, const ReportInput& input) -> std::optional<std::string> {
    if (input.ending != Ending::judged) return "";
    const RunOutcome found = outcome_of(input);
    report(found);
    if (!replay.needs_try() && (!found.findings.empty() || failed_try.empty())) {
      failed_try.clear();
      return replay.summary();
    }
    if (found.findings.empty()) return std::nullopt;
    failed_try = render_verdict_json(input);
    if (console.json()) return std::nullopt;
    return fmt::format("try {} failed in another way", replay.tries());
  };

  int code = 0;
  replay.run([&](const Reproducer& next, const triage::ReportOutcome& report) {
    const Schedule schedule = next.schedule();
    code = run_and_print(next.request(), console, &schedule, std::bind_front(judge, report));
  });
  reproducer.rate = replay.rate();
  if (failed_try.empty() || code == interrupted_exit) return code;
  if (!console.json()) console.result("again:  " + replay.summary() + "\n");
  if (console.json() && (code == 0 || code == unknown_exit)) console.result(failed_try + "\n");
  return invalid_exit;
}

int replay_recorded_live(Request recorded, const std::filesystem::path& source, const Request& asked,
                         Console& console) {
  if (recorded.deterministic()) {
    if (auto chosen = choose_tested_system(recorded, source, asked, console); !chosen)
      return fail(chosen.error(), console);
    return replay_exactly(std::move(recorded), source, console);
  }
  // The argument may be the link `latest`, which the replay moves.
  std::error_code ignored;
  const std::filesystem::path directory = std::filesystem::canonical(source, ignored);
  auto read = triage::read_reproducer(directory, asked.finding());
  const auto has_changed = read ? choose_tested_system(read.value().run, source, asked, console) : read.error();
  if (!has_changed) return fail(has_changed.error(), console);
  for (const Finding& finding : read.value().findings)
    console.note("looking for: " + harmless_line(finding_name(finding)));
  const int code = replay_live(read.value(), asked, console);
  if (!has_changed.value() && !read.value().findings.empty()) store_rate(directory, read.value());
  return code;
}

// Refuses the options that would be ignored.
Result<void> check_replay_options(const Request& request, bool is_in_simulator, bool is_of_simulator) {
  std::vector<std::string> modes;
  for (const Option& mode : OptionList{request.confirm, request.bisect, request.save, request.in}) {
    if (mode.is_asked_for()) modes.push_back(fmt::format("--{}", mode.name()));
  }
  if (modes.size() > 1) return Error::bad_input(modes[0] + " cannot be used with " + modes[1], "remove one of them");
  const bool follows_finding = !modes.empty() && !request.in.is_given();
  if ((is_in_simulator || is_of_simulator) &&
      (follows_finding || request.finding.is_given() || !request.deferred_keys.empty()))
    return Error::bad_input("--confirm, --bisect, --save, --finding and --set apply only to live runs",
                            "a simulated run repeats exactly, and `faultline shrink --save` keeps it as a test");
  for (const OptionSpec& row : request.verb->options) {
    if (is_in_simulator && row.name != "in" && request[row.name].is_asked_for())
      return Error::bad_input(fmt::format("--{} has no effect on a replay in the simulator", row.name),
                              is_of_simulator ? "remove it, or add --in live" : "remove it, or --in sim");
  }
  for (const Option& option : OptionList{request.tries, request.parallel, request.out, request.check_time_limit}) {
    if (option.is_given() && request.save.is_given())
      return Error::bad_input(fmt::format("--{} has no effect with --save, which runs nothing", option.name()),
                              "remove it");
  }
  const bool runs_trials = follows_finding || names_saved_findings(request.arguments[0]);
  if (request.parallel.is_given() && !runs_trials)
    return Error::bad_input("--parallel has no effect here, since the tries of a replay run one after the other",
                            "remove it, or add --confirm");
  return {};
}

}  // namespace

int replay_command(const Request& request, Console& console) {
  const std::string& source = request.arguments[0];
  std::error_code ignored;
  const bool is_of_simulator =
      source.ends_with(".json") || std::filesystem::exists(source + "/simulation.json", ignored);
  const bool is_in_simulator = request.in.is_given() ? request.in() == "sim" : is_of_simulator;
  if (auto fitting = check_replay_options(request, is_in_simulator, is_of_simulator); !fitting)
    return fail(fitting.error(), console);
  if (request.save.is_given()) return save_finding(request, console);
  if (request.confirm() || request.bisect() || (names_saved_findings(source) && !is_in_simulator))
    return confirm_findings(request, console);
  auto opened = open_recorded(source);
  if (!opened) return fail(opened.error(), console);
  Recorded& recorded = opened.value();
  const std::string world = request.in().empty() ? (recorded.scenario ? "sim" : "live") : request.in();
  if (recorded.scenario && world == "sim")
    return simulate(recorded.scenario->run, *recorded.scenario, source, {}, console);
  if (recorded.scenario) {
    auto drawn = cli::drawn(recorded.scenario->run);
    if (!drawn) return fail(drawn.error(), console);
    auto schedule = recorded.directory ? schedule_in(*recorded.directory) : Result<Schedule>(*drawn.value().schedule);
    if (!schedule) return fail(schedule.error(), console);
    auto live = live_request_for(drawn.value());
    if (!live) return fail(live.error(), console);
    Reproducer reproducer{.run = std::move(live).value(), .episode = aimed_at_roles(std::move(schedule).value())};
    if (auto chosen = choose_tested_system(reproducer.run, source, request, console); !chosen)
      return fail(chosen.error(), console);
    return replay_live(reproducer, request, console);
  }
  if (world == "live") return replay_recorded_live(std::move(*recorded.live), source, request, console);
  auto schedule = schedule_in(*recorded.directory);
  if (!schedule) return fail(schedule.error(), console);
  // Runs of earlier versions tell the node that led.
  schedule = aimed_at_roles(std::move(schedule).value());
  auto run = simulated_run_for(*recorded.live, schedule.value());
  if (!run) return fail(run.error(), console);
  const auto exist = all_exist(schedule.value(), "in the simulator", [&](const Fault& fault) {
    return sim::supports(target_of(run.value()), run.value(), fault);
  });
  if (!exist) return fail(exist.error(), console);
  return simulate(std::move(run).value(), {}, source, {"--in", "sim"}, console);
}

}  // namespace faultline::cli
