// faultline replay: the same again. A simulated run step by step, which its hash proves; a live run's schedule live, where the system may
// answer otherwise; and either one's schedule in the other world, where that world has all of its faults.
#include <faultline/formats.hpp>
#include <faultline/outcome.hpp>
#include <faultline/schedule.hpp>
#include <faultline/systems/record.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "adapters/platform/spelling.hpp"
#include "adapters/runner/schedule_file.hpp"
#include "check/judge.hpp"
#include "commands.hpp"
#include "exact_replay.hpp"
#include "files.hpp"
#include "options/units.hpp"
#include "recurrence.hpp"
#include "sim/repeat.hpp"
#include "sim/seeds.hpp"
#include "sim/simulated.hpp"
#include "targets/targets.hpp"

namespace faultline::cli {

namespace {

using sim::SimRun;

Result<Schedule> schedule_in(const RunDirectory& directory) {
  return runner::read_schedule(directory.file("schedule.json"), {});
}

// --- simulated -------------------------------------------------------------------------------------------------------------------------

// The live run's options and schedule for the simulator. What a live run does not decide (delays, latencies) is drawn from its seed.
Result<SimRun> simulated(const Settings& live, Schedule schedule) {
  if (live.given("endpoints") || !target_row(live).facts.is_simulated)
    return Error::bad_input("only runs of raftd can be repeated in the simulator", "this run tested another system");
  SimRun run{.seed = live.number("seed")};
  run.nodes = live.number("nodes");
  run.workload = live.text("workload");
  run.concurrency = live.number("concurrency");
  run.keys = live.number("keys");
  run.rate = live.rate("rate");
  run.duration = live.duration("time-limit");
  run.operation_timeout = live.duration("operation-timeout");
  run.own["election_timeout"] = std::chrono::milliseconds(1000);  // as live clusters have them
  run.own["heartbeat"] = std::chrono::milliseconds(100);
  run.own["fsync"] = true;
  const std::string reads = live.text("reads");
  run.own["serializable"] = reads == "serializable";
  run.own["reads"] = reads.empty() || run.own.at("serializable").flag() ? "index" : reads;
  const bool grows = std::any_of(schedule.decisions.begin(), schedule.decisions.end(),
                                 [](const Decision& decision) { return decision.fault.kind == "membership"; });
  run.spares = grows ? 2 : 0;
  run.schedule = std::move(schedule);
  return run;
}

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

Result<Settings> live_settings(const SimRun& run) {
  if (&target_of(run) != simulated_target("").value())
    return Error::bad_input(run.target + " only runs in the simulator", "remove --in");
  std::vector<std::string> words;
  const auto add = [&](std::string name, std::string value) {
    words.push_back("--" + std::move(name));
    words.push_back(std::move(value));
  };
  add("workload", *run.workload);
  add("nodes", std::to_string(*run.nodes));
  add("concurrency", std::to_string(*run.concurrency));
  add("keys", std::to_string(*run.keys));
  add("rate", fmt::format("{}/s", *run.rate));
  add("time-limit", fmt::format("{}ms", run.duration->count() / 1'000'000));
  add("operation-timeout", fmt::format("{}ms", run.operation_timeout->count() / 1'000'000));
  add("reads", run.own.at("serializable").flag() ? "serializable" : run.own.at("reads").word());
  add("seed", std::to_string(run.seed));
  return Settings::parse(*find_verb("run"), words);
}

// A live run that is repeated: how often, and whether what it found comes again.
class Repetition {
 public:
  // `recorded`: the run, if what it found is to be looked for.
  Repetition(const std::optional<RunDirectory>& recorded, std::size_t tries) : recorded_(recorded), most_(tries) {
    const auto verdict = recorded ? read_file(recorded->file("verdict.json")) : Result<std::string>("");
    if (verdict) outcome_ = read_outcome(verdict.value());
    if (recorded) before_ = read_tally(recorded->path());
  }

  // Whether another run follows. What is refused, interrupted or breaks says nothing, and is the last.
  [[nodiscard]] bool goes_on() { return std::exchange(goes_on_, false); }

  std::optional<std::string> judged(const ReportInput& input) {
    if (input.ending != Ending::judged) return "";
    ++tries_;
    const RunOutcome found = outcome_of(input);
    const bool came = outcome_.findings.empty() ? !found.findings.empty() : share_a_finding(found, outcome_);
    if (!outcome_.findings.empty()) add_to_tally(recorded_->path(), 1, came ? 1 : 0);
    goes_on_ = !came && tries_ < most_;
    if (goes_on_) return std::nullopt;
    return outcome_.findings.empty() ? "" : recurrence_text(came, tries_, before_);
  }

 private:
  std::optional<RunDirectory> recorded_;
  std::size_t most_, tries_ = 0;
  RunOutcome outcome_;  // of the recorded run
  Tally before_;
  bool goes_on_ = true;
};

int replay_live(Settings live, const Schedule& schedule, const Settings& asked,
                const std::optional<RunDirectory>& recorded, Console& console) {
  if (asked.given("out")) live.set("out", asked.text("out"));
  if (asked.given("check-time-limit")) live.set("check-time-limit", asked.text("check-time-limit"));
  if (asked.flag("deterministic")) live.set("deterministic", "true");
  Repetition repetition(recorded, asked.number("tries"));
  int code = 0;
  for (; repetition.goes_on();
       live.set("seed", std::to_string(live.number("seed") + (live.flag("deterministic") ? 1 : 0))))
    code = run_schedule(live, schedule, console, [&](const ReportInput& input) { return repetition.judged(input); });
  return code;
}

// A replay tests the system as it is now.
void note_changed_description(const Settings& live, const RunDirectory& directory, Console& console) {
  const auto record = read_file(directory.file(systems::record_file));
  if (!record || !live.is_described()) return;
  const auto system = systems::read_description(live.description_path(), live.parameters());
  if (!system) return;  // the run says why
  if (const auto changed = systems::changed_since(record.value(), system.value()); !changed.empty())
    console.note(fmt::format("changed since the recorded run: {}; {} has the description that it tested",
                             join(changed, ", "), directory.file(systems::record_file).string()));
}

}  // namespace

int replay_command(const Settings& settings, Console& console) {
  const std::string& source = settings.arguments()[0];
  auto opened = open_recorded(source);
  if (!opened) return fail(opened.error(), console);
  Recorded& recorded = opened.value();
  const std::string world = settings.text("in").empty() ? (recorded.scenario ? "sim" : "live") : settings.text("in");
  if (recorded.scenario && world == "sim")
    return simulate(recorded.scenario->run, *recorded.scenario, source, "", console);
  if (recorded.scenario) {
    auto drawn = cli::drawn(recorded.scenario->run);
    if (!drawn) return fail(drawn.error(), console);
    auto schedule = recorded.directory ? schedule_in(*recorded.directory) : Result<Schedule>(*drawn.value().schedule);
    if (!schedule) return fail(schedule.error(), console);
    auto live = live_settings(drawn.value());
    if (!live) return fail(live.error(), console);
    return replay_live(std::move(live).value(), aimed_at_roles(std::move(schedule).value()), settings, std::nullopt,
                       console);
  }
  for (const char* moved : {"system", "binary"}) {
    if (settings.given(moved)) recorded.live->set(moved, settings.text(moved));
  }
  if (world == "live") note_changed_description(*recorded.live, *recorded.directory, console);
  if (world == "live" && recorded.live->flag("deterministic")) {
    if (settings.given("out")) recorded.live->set("out", settings.text("out"));
    return replay_exactly(std::move(*recorded.live), recorded.directory->path(), console);
  }
  auto schedule = schedule_in(*recorded.directory);
  if (!schedule) return fail(schedule.error(), console);
  // Runs of earlier versions tell the node that led.
  schedule = aimed_at_roles(std::move(schedule).value());
  if (world == "live")
    return replay_live(std::move(*recorded.live), schedule.value(), settings, recorded.directory, console);
  auto run = simulated(*recorded.live, schedule.value());
  if (!run) return fail(run.error(), console);
  const auto exist = all_exist(schedule.value(), "in the simulator", [&](const Fault& fault) {
    return sim::supports(target_of(run.value()), run.value(), fault);
  });
  if (!exist) return fail(exist.error(), console);
  return simulate(std::move(run).value(), {}, source, " --in sim", console);
}

}  // namespace faultline::cli
