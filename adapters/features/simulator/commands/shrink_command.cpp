// faultline shrink: from an invalid history to a few operations of it that prove it invalid, as a history of its own.
//
// The same shrinking by relaxation that explains every verdict (checker/explain.hpp), with the whole time limit
// to itself. A run directory stands for its history.jsonl and the model of its workload.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <filesystem>

#include "adapters/cli/check/checking.hpp"
#include "adapters/cli/check/model_option.hpp"
#include "adapters/cli/check/reading/other_readings.hpp"
#include "adapters/cli/check/store_directory.hpp"
#include "adapters/cli/judge.hpp"
#include "adapters/options/output_options.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/results/minimal_file.hpp"
#include "adapters/run/results/run_directory.hpp"
#include "reports/properties/program_properties.hpp"
#include "sim_commands.hpp"

namespace faultline::cli {

namespace {

struct Source {
  std::string history, out;
  Request asked;  // with the model of the run, if it is one
};

Result<Source> source_of(const Request& asked) {
  const std::string& argument = asked.arguments[0];
  std::error_code ignored;
  Source source{.history = argument, .out = asked.out(), .asked = asked};
  const auto file = history_file(argument);
  if (file && !file.value().ends_with("/history.jsonl")) source.history = file.value();  // a store directory
  if (!std::filesystem::is_directory(source.history, ignored)) {
    if (source.out.empty()) source.out = "minimal.jsonl";
    return source;
  }
  auto directory = RunDirectory::open(argument);
  if (!directory) return directory.error();
  auto run = Request::from_file(directory.value().file("run.toml").string());
  if (!run) return run.error();
  source.history = directory.value().file("history.jsonl").string();
  if (source.out.empty()) source.out = directory.value().file("minimal.jsonl").string();
  source.asked = with_model_of_run(asked, run.value());
  if (!asked.format.is_given()) source.asked.format.set("jsonl");
  return source;
}

std::string how_small(const Anomaly& anomaly, std::size_t operations) {
  const std::size_t kept = anomaly.core.size();
  std::string text = fmt::format("{} of {} operations", kept + anomaly.context.size(), operations);
  if (anomaly.one_minimal) return text + ", 1-minimal: a legal order exists if any one of them is relaxed";
  return text + ", not known to be minimal: " + anomaly.doubt;
}

std::string first_lines(std::string_view text, int count) {
  std::size_t end = 0;
  while (count-- > 0) end = std::min(text.find('\n', end), text.size() - 1) + 1;
  return std::string(text.substr(0, end));
}

void print_shrunk(const ReportInput& input, const std::string& minimal, Console& console) {
  const Anomaly& anomaly = input.verdict->anomalies.front();
  std::string text = minimal + first_lines(render_terminal(input, console.style()), 2);
  text += fmt::format("minimal: {}  {}\n", input.minimal_path.empty() ? "not written" : input.minimal_path,
                      how_small(anomaly, input.verdict->operations));
  text += fmt::format("repro:  {} --model {}{}{}\n",
                      command_on("check", input.minimal_path.empty() ? input.source : input.minimal_path),
                      shell_word(input.verdict->model), input.model_options.empty() ? "" : " ",
                      shell_words(input.model_options));
  console.result(text);
}

// Nothing was shrunk: what the check would say, and no file.
void print_unshrunk(const ReportInput& input, Console& console) {
  std::string text = first_lines(render_terminal(input, console.style()), 2);
  if (!input.observed.empty() && input.observed.front().is_of_program()) {
    for (const std::string& line : input.observed.front().evidence) text += "  | " + line + "\n";
    text +=
        "A program's property is about the whole history, so no operation is removed; `shrink --faults` finds the "
        "faults that it needs.\n";
  } else if (!input.observed.empty()) {
    text += "No operations show this failure; `shrink --faults` finds the faults that it needs.\n";
  } else if (input.verdict->kind == VerdictKind::valid) {
    text += "Nothing to shrink.\n";
  }
  console.result(text);
}

void print_json(const ReportInput& input, Console& console) {
  nlohmann::ordered_json object{
      {"schema", 1},
      {"verdict", to_string(input.observed.empty() ? reports::history_verdict(input) : VerdictKind::invalid)},
      {"exit_code", exit_code(input)},
      {"source", input.source},
      {"model", input.verdict->model},
      {"operations", input.verdict->operations},
      {"seconds", std::chrono::duration<double>(input.verdict->cost.time).count()}};
  if (input.verdict->anomalies.empty()) {
    object["reason"] = contradiction(input);
  } else {
    const Anomaly& anomaly = input.verdict->anomalies.front();
    object["reason"] = anomaly.sentence;
    object["class"] = anomaly.name;
    if (!input.minimal_path.empty()) object["minimal"] = input.minimal_path;
    object["core_operations"] = anomaly.core.size();
    object["context_operations"] = anomaly.context.size();
    object["one_minimal"] = anomaly.one_minimal;
    if (!anomaly.doubt.empty()) object["doubt"] = anomaly.doubt;
  }
  if (!input.unwritten.empty()) object["unwritten"] = input.unwritten;
  console.result(object.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

// A simulated run, or a scenario of one.
std::optional<std::filesystem::path> simulated_source(const std::filesystem::path& argument) {
  std::error_code ignored;
  if (std::filesystem::is_directory(argument, ignored)) {
    const auto simulation = argument / "simulation.json";
    return std::filesystem::exists(simulation, ignored) ? std::optional(simulation) : std::nullopt;
  }
  return argument.extension() == ".json" ? std::optional(argument) : std::nullopt;
}

}  // namespace

int shrink_command(const Request& given, Console& console, const std::function<int()>& of_live_faults) {
  if (const auto scenario = simulated_source(given.arguments[0])) return shrink_simulation(*scenario, given, console);
  if (given.save.is_given())
    return fail(Error::bad_input("--save applies only to simulated runs", "remove it"), console);
  if (given.faults()) return of_live_faults();
  if (given.candidates.is_given()) {
    return fail(Error::bad_input("--candidates applies only to shrinking the faults of a run",
                                 "remove it, or add --faults for a live run"),
                console);
  }
  auto source = source_of(given);
  if (!source) return fail(source.error(), console);
  if (auto may_write = check_output(source.value().out, Output::minimal_history, given); !may_write)
    return fail(may_write.error(), console);
  const Request asked = settings_of_model(source.value().asked);
  const Stopwatch since;
  const Limits limits = limits_of(asked, asked.time_limit.maybe(), since);
  auto loaded = load({source.value().history}, asked, limits, console);
  if (!loaded) return fail(loaded.error(), console);
  const auto& [read, model, unfinished, layout, is_of_run] = loaded.value();
  if (auto may_write = runner::check_minimal_file(source.value().out, read.history); !may_write)
    return fail(may_write.error(), console);
  CheckOptions options = check_options(asked);
  options.explain_limit = Duration::max();  // the time limit is all for this
  auto judged = unfinished.empty()
                    ? judge(read.history, model, std::move(options), limits, false, console, asked.model_program())
                    : Judgement{.verdict = unread(loaded.value())};
  if (!judged) return fail(in_file(source.value().history, judged.error()), console);
  if (const auto sure = question_reading(loaded.value(), judged.value().verdict, asked, limits); !sure)
    return fail(in_file(source.value().history, sure.error()), console);

  ReportInput input{.history = &read.history, .source = source.value().history};
  input.model_options = meaning_of_native(asked);
  input.time_limit = limits.time;
  input.memory_limit = limits.memory;
  input.verdict = std::move(judged.value().verdict);
  input.observed = node_findings(read.history);
  if (input.verdict->anomalies.empty()) {
    const auto answered = runner::judge_properties(input, source.value().asked.model_program(), console);
    if (!answered) return fail(answered.error(), console);
  }
  if (interrupts() > 0) input.ending = Ending::interrupted;
  auto& anomalies = input.verdict->anomalies;
  if (!anomalies.empty()) {
    anomalies.resize(1);
    input.minimal_path = source.value().out;
    const std::string minimal = render_minimal_jsonl(read.history, anomalies.front());
    if (!keep_or_tell(runner::write_minimal_file(input.minimal_path, minimal), input, console))
      input.minimal_path.clear();
    if (!console.json()) print_shrunk(input, minimal, console);
  } else if (!console.json()) {
    print_unshrunk(input, console);
  }
  if (console.json()) print_json(input, console);
  return exit_code(input);
}

}  // namespace faultline::cli
