#include "simulated.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/cli/judge.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/action.hpp"
#include "nemesis/effects.hpp"
#include "reports/outcome.hpp"

namespace faultline::cli {

namespace {

using sim::SimResult;
using sim::SimRun;

// Options of the verb that are options of a run under another name, or under the same.
constexpr std::pair<std::string_view, std::string_view> run_options[] = {
    {"workload", "workload"},   {"nemesis", "nemesis"},         {"preset", "preset"},
    {"nodes", "nodes"},         {"concurrency", "concurrency"}, {"keys", "keys"},
    {"reads", "reads"},         {"time-limit", "duration"},     {"operation-timeout", "operation_timeout"},
    {"detectors", "detectors"}, {"consistency", "consistency"},
};

std::map<std::string, std::string> options_text(const SimRun& run) {
  std::map<std::string, std::string> words;
  const Value options = sim::to_value(run);
  for (const auto& [name, value] : options.as_map()) {
    const std::string_view key = name.as_text();
    constexpr std::string_view left_out[] = {"schedule",     "mix",        "world",  "trace",
                                             "trace_frames", "hash_every", "target", "explain"};
    if (std::find(std::begin(left_out), std::end(left_out), key) != std::end(left_out)) continue;
    words[std::string(key)] = value.is_string() ? std::string(value.as_text()) : to_json(value);
  }
  return words;
}

std::vector<std::string> kinds_of(const Schedule& schedule) {
  std::vector<std::string> kinds;
  for (const Decision& decision : schedule.decisions) {
    if (std::find(kinds.begin(), kinds.end(), decision.fault.kind) == kinds.end()) kinds.push_back(decision.fault.kind);
  }
  return kinds;
}

RunInfo info_of(const SimResult& result) {
  RunInfo info{.directory = {},
               .target = result.run.target + ", simulated",
               .workload = result.run.workload.value_or(""),
               .nemesis = kinds_of(*result.run.schedule),
               .seed = result.run.seed,
               .nodes = result.run.nodes.value_or(0),
               .concurrency = result.run.concurrency.value_or(0),
               .leader_changes = leader_changes(result.history),
               .versions = options_text(result.run),
               .exact_repeat = true};
  for (const KindEffect& effect : fault_effects(result.history))
    info.faults.push_back({.kind = effect.kind, .count = effect.count, .effect = effect.text, .bit = effect.bit});
  return info;
}

auto judge_simulated(const SimResult& result, Console& console) {
  const Limits limits{.time = std::chrono::seconds(60), .memory = default_memory_limit(), .threads = 1, .since = {}};
  return judge(result.history, result.verdict.model, {.consistency = result.run.consistency.value_or("")}, limits, true,
               console);
}

}  // namespace

Result<SimRun> sim_run_of(const Request& asked) {
  if (asked.nemesis.is_given() && asked.preset.is_given()) {
    const auto preset = find_preset(asked.preset());
    if (preset && preset.value()->settings.empty() && !preset.value()->has_episodes)
      return Error::bad_input(fmt::format("--preset {} only chooses faults, and so does --nemesis", asked.preset()),
                              "remove one of them");
  }
  SimRun run{.target = asked.target()};
  for (const auto& [option, name] : run_options) {
    if (!asked[option].is_given()) continue;
    if (auto set = sim::set_option(target_of(run), run, name, asked[option].text()); !set) return set.error();
  }
  if (asked.rate.is_given()) run.rate = asked.rate();
  for (const std::string& pair : asked.options()) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos || pair.starts_with("target="))
      return Error::bad_input(fmt::format("--options {}: expected KEY=VALUE", pair), "e.g. --options fsync=off");
    if (auto set = sim::set_option(target_of(run), run, pair.substr(0, equals), pair.substr(equals + 1)); !set)
      return set.error();
  }
  return run;
}

std::string sim_command_line(const Request& asked, std::uint64_t seed) {
  std::string line = fmt::format("{} sim --seeds {}..{}", called_as(), seed, seed);
  for (const Option& option : OptionList{asked.target, asked.consistency, asked.workload, asked.nemesis, asked.preset,
                                         asked.nodes, asked.concurrency, asked.keys, asked.rate, asked.reads,
                                         asked.time_limit, asked.operation_timeout, asked.detectors, asked.options}) {
    if (option.is_given()) line += fmt::format(" --{} {}", option.name(), shell_word(option.text()));
  }
  return line;
}

bool is_simulated(const RunDirectory& directory) {
  std::error_code ignored;
  return std::filesystem::exists(directory.file("simulation.json"), ignored);
}

ReportInput report_input_of(const SimResult& result, const RunDirectory& directory) {
  ReportInput input = simulated_input(result);
  input.source = directory.file("history.jsonl").string();
  input.run->directory = directory.path().string();
  return input;
}

ReportInput simulated_input(const SimResult& result) {
  ReportInput input{.history = &result.history, .verdict = result.verdict};
  input.run = info_of(result);
  for (const auto& violation : result.violations)
    input.observed.push_back({"I:" + violation.detector, violation.sentence});
  if (result.liveness.kind == sim::Liveness::Kind::failed) input.observed.push_back({"L", result.liveness.text});
  if (!result.failed()) input.vacuous = result.vacuous;
  if (result.failure) {
    input.ending = Ending::harness_failure;
    input.failure = result.failure->to_string();
  }
  input.story = story_of(result);
  input.space_time = space_time_of(result, steps_of(result));
  input.expected = result.expected;
  if (result.run.consistency) input.model_options = {"--consistency", *result.run.consistency};
  return input;
}

void write_simulation(const RunDirectory& directory, const SimResult& result, ReportInput& input, Console& console) {
  keep_or_tell(write_file(directory.file("history.jsonl"), to_jsonl(result.history)), input, console);
  const ScenarioFile scenario = scenario_of(result, directory.path().parent_path().filename().string());
  Schedule done = result.done;
  for (Decision& decision : done.decisions) decision.fault = action::with_defaults(std::move(decision.fault));
  keep_or_tell(write_file(directory.file("schedule.json"), to_json(to_value(done)) + "\n"), input, console);
  keep_or_tell(write_file(directory.file("simulation.json"), to_json(scenario)), input, console);
  std::optional<Certificate> certificate;
  if (!result.failure && result.history.operation_count() > 0) {
    auto judged = judge_simulated(result, console);
    if (!judged) {
      input.ending = Ending::harness_failure;
      input.failure = judged.error().to_string();
    } else if (judged.value().verdict.kind == result.verdict.kind) {
      input.verdict = std::move(judged.value().verdict);
      input.certificate_verified = judged.value().certificate_verified;
      certificate = std::move(judged.value().certificate);
    }
  }
  describe_tool(input);
  keep_or_tell(write_run_files(directory.path(), input, certificate), input, console);
}

Result<ReportInput> report_from_files(const RunDirectory& directory, SimResult& result, Console& console) {
  using stored_fields::as_string;
  // Only the stored verdict has what the simulator's detectors found. Without it, a failed run could read as a pass.
  const runner::StoredRun run(directory.path());
  const Value& stored = run.verdict();
  if (!stored.get("verdict").is_string())
    return Error::environment(directory.path().string() + ": its verdict is missing or damaged",
                              "use the build that recorded it");
  auto read = read_history_file(directory.file("history.jsonl").string(), {.format = Format::jsonl});
  if (!read) return read.error();
  // A protocol without clients has no history to check.
  const bool has_clients = result.history.operation_count() > 0 || read.value().history.operation_count() > 0;
  result = {.run = result.run,
            .history = std::move(read.value().history),
            .verdict = {.kind = result.verdict.kind, .model = result.verdict.model}};
  ReportInput input = report_input_of(result, directory);
  input.story = stored_fields::strings_in<std::vector<std::string>>(stored.get("story"));
  for (const Value& seen : items_in(stored.get("observed")))
    input.observed.push_back({as_string(seen.get("detector")), as_string(seen.get("sentence"))});
  input.vacuous = stored.get("vacuous") == Value(true) ? "as the run recorded" : "";
  std::optional<Certificate> certificate;
  if (stored.get("ending") == Value("harness-failure")) {
    input.ending = Ending::harness_failure;
    input.failure = run.outcome().harness_error;
    input.verdict.reset();
  } else if (has_clients) {
    auto judged = judge_simulated(result, console);
    if (!judged) return judged.error();
    input.verdict = std::move(judged.value().verdict);
    input.certificate_verified = judged.value().certificate_verified;
    certificate = std::move(judged.value().certificate);
  }
  describe_tool(input);
  keep_or_tell(write_run_files(directory.path(), input, certificate), input, console);
  return input;
}

int exit_code_of(const SimResult& result) {
  return exit_code(OutcomeFlags{.has_finding = result.failed(),
                                .has_harness_error = result.failure.has_value(),
                                .is_undecided = result.verdict.kind != VerdictKind::valid || !result.vacuous.empty()});
}

}  // namespace faultline::cli
