// faultline check: judges histories recorded anywhere.

#include <fmt/format.h>

#include "adapters/cli/judge.hpp"
#include "adapters/platform/memory_left.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/run/results/minimal_file.hpp"
#include "adapters/run/results/reply_goals.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "checker/durability.hpp"
#include "checker/hinges.hpp"
#include "checker/txn/judge.hpp"
#include "checker/verdict_worth.hpp"
#include "checking.hpp"
#include "choose_model.hpp"
#include "commands.hpp"
#include "fields_option.hpp"
#include "history/read/mapping/inferences.hpp"
#include "model_option.hpp"
#include "reading/guesses.hpp"
#include "reading/other_readings.hpp"
#include "reading/unchecked.hpp"
#include "reports/causes/broken_rules.hpp"
#include "reports/outcome.hpp"
#include "reports/properties/program_properties.hpp"
#include "store_directory.hpp"

namespace faultline::cli {

namespace {

// The worst in the order violation > harness failure > unknown > valid; an interrupt shows unless a violation was found.
int worse(int a, int b) {
  constexpr int order[] = {0, unknown_exit, interrupted_exit, harness_exit, usage_exit, invalid_exit};
  const auto rank = [&](int code) { return std::find(std::begin(order), std::end(order), code) - std::begin(order); };
  return rank(a) >= rank(b) ? a : b;
}

// What cannot be written is not named in the report. The page comes last, for it names the others.
void write_requested(const Request& request, ReportInput& input, const std::optional<Certificate>& certificate,
                     Console& console) {
  if (!certificate || (request.certificate.is_given() &&
                       !keep_or_tell(write_file(input.certificate_path, to_json(*certificate)), input, console)))
    input.certificate_path.clear();
  if (request.minimal.is_given() && !input.verdict->anomalies.empty()) {
    const std::string minimal = render_minimal_jsonl(*input.history, input.verdict->anomalies.front());
    if (!keep_or_tell(runner::write_minimal_file(input.minimal_path, minimal), input, console)) {
      input.minimal_path.clear();
      input.model_options = meaning_of(request);  // what is judged again is the whole history
    }
  }
  if (request.report.is_given() && !keep_or_tell(write_page(input.report_path, input), input, console))
    input.report_path.clear();
}

// Writes to one key and reads of another that looks the same: to call that untested would be true and no help.
std::optional<Error> twin_keys(const std::vector<Remark>& remarks) {
  for (const Remark& remark : remarks) {
    if (remark.kind == "twin-keys") {
      return Error::bad_input("nothing was tested: " + remark.text, "record the same key in the same way everywhere");
    }
  }
  return std::nullopt;
}

// What the run recorded of its nodes. A level that ignores real time also lets lost appends pass: they are counted, and are
// a finding with --durable.
void add_observations(ReportInput& input, const Request& request) {
  const History& history = *input.history;
  const Verdict& verdict = *input.verdict;
  std::vector<SystemEvent> events = system_events(history);
  const bool may_pass = verdict.isolation && verdict.isolation->asked != levels().front().name;
  if ((request.durable() || may_pass) && !lacks_invocations(history)) {
    const auto is_loss = [](const SystemEvent& event) { return event.kind == SystemEvent::Kind::lost_writes; };
    const LostAppends lost = lost_appends(history);
    if (lost.count > 0 && request.durable()) {
      std::erase_if(events, is_loss);
      events.push_back(lost.event);
    } else if (lost.count > 0 && std::ranges::none_of(events, is_loss)) {
      input.unchecked.push_back(fmt::format("durability: {}; --durable makes that a finding", lost.event.what));
    }
  }
  input.observed = node_findings(history, std::move(events));
}

bool was_run_with_program(const std::filesystem::path& history) {
  const auto options = read_file(history.parent_path() / "run.toml");
  return options && options.value().find("\nmodel-program = ") != std::string::npos;
}

bool is_of_unfinished_run(const std::filesystem::path& history) {
  std::error_code ignored;
  const std::filesystem::path run = history.parent_path();
  if (history.filename() != "history.jsonl" || !std::filesystem::exists(run / "run.toml", ignored)) return false;
  const runner::StoredRun stored(run);
  return !stored.has_verdict() || stored.outcome().is_interrupted;
}

// A run's history is checked as the run checked it. Its model program is started only for the run's directory, not for
// a file that happens to lie in one.
Request with_options_of_run(const Request& given, const std::string& argument) {
  const auto history = history_file(argument);
  const std::filesystem::path file = history ? history.value() : "";
  if (file.filename() != "history.jsonl") return given;
  const auto run = Request::from_file((file.parent_path() / "run.toml").string());
  if (!run || (run.value().model_program.is_given() && file == argument)) return given;
  return with_model_of_run(given, run.value());
}

// A program that fails is an error, unless that would hide a violation.
Result<void> add_properties_of_program(ReportInput& input, const Request& given, Console& console) {
  if (!given.model_program.is_given() && was_run_with_program(input.source))
    input.unchecked.emplace_back("the rules of this run's model program; name it with --model-program");
  if (reports::has_only_properties(input)) {
    input.unchecked.clear();
    if (!given.model.is_given())
      console.note("only the program's properties are checked; --model adds a built-in model");
    if (given.certificate.is_given()) console.note("no certificate is written: a program's properties have none");
  }
  const auto answered = runner::judge_properties(input, given.model_program(), console);
  if (answered) return {};
  if (exit_code(input) != invalid_exit) return answered.error();
  console.error(answered.error().to_string());
  return {};
}

// Standard input, a pipe, or a descriptor of this process.
bool is_stream(const std::string& path) {
  std::error_code ignored;
  return path == "-" || path == "/dev/stdin" || path.starts_with("/dev/fd/") || std::filesystem::is_fifo(path, ignored);
}

void name_requested_files(const Request& request, ReportInput& input) {
  if (request.report.is_given()) input.report_path = request.report();
  if (request.minimal.is_given()) input.minimal_path = request.minimal();
  if (request.certificate.is_given()) input.certificate_path = request.certificate();
}

struct Checked {
  int exit = 0;
  std::string json;
  bool lacks_times = false;
};

// The last operation is asked, because --initial may have put writes of its own before the first.
bool lacks_times(const History& history) {
  const auto count = static_cast<OperationIndex>(history.operation_count());
  return count > 0 && history.time(history.invoked(count - 1)) == no_time;
}

// What is said where the machine gives no memory even for that much.
Checked without_memory(const std::string& path, const Request& request, Console& console) {
  const History nothing;
  ReportInput input{.history = &nothing, .source = path};
  input.verdict = unread({.read = {}, .model = request.model(), .unfinished = std::string(out_of_memory)});
  describe_tool(input);
  if (!console.json()) print_result(input, console);
  return {exit_code(input), render_verdict_json(input)};
}

// Judges one history; several paths are its parts.
Result<Checked> check_one(std::vector<std::string> paths, const Request& given, Console& console) {
  const Request request = settings_of_model(given);
  for (std::string& path : paths) {
    auto file = history_file(path);
    if (!file) return file.error();
    path = std::move(file).value();
  }
  const std::string& path = paths.front();
  const Stopwatch since;
  const Limits limits = limits_of(request, request.time_limit.maybe(), since);
  auto loaded = load(paths, request, limits, console);
  if (!loaded) return loaded.error();
  const auto& [read, model, unfinished, layout, is_of_run] = loaded.value();
  if (request.minimal.is_given()) {
    if (auto may_write = runner::check_minimal_file(request.minimal(), read.history); !may_write)
      return may_write.error();
  }
  if (request.durable() && lacks_invocations(read.history))
    return in_file(path, Error::bad_input("--durable depends on real time, but the transactions have no invocations",
                                          "remove it"));
  ReportInput input{.history = &read.history, .source = path, .model_options = meaning_of(given)};
  input.seconds_parse = since.elapsed();
  input.was_streamed = std::ranges::any_of(paths, is_stream);
  const bool want_certificate = request.certificate.is_given() || request.report.is_given();
  CheckOptions options = check_options(request);
  options.stop_at_first = request.stop_at_first();
  options.explain_briefly = true;
  auto judged = unfinished.empty() ? judge(*input.history, model, std::move(options), limits, want_certificate, console,
                                           request.model_program())
                                   : Judgement{.verdict = unread(loaded.value())};
  // Registers whose values repeat have no versions, and can still be searched for a legal order.
  if (!judged && judged.error().remedy == txn::write_each_value_once && request.model() == "auto") {
    if (auto searched =
            judge(*input.history, "multi-register", check_options(request), limits, want_certificate, console)) {
      console.note(
          fmt::format("{}: {}: checked as a multi-register, without isolation levels", path, judged.error().message));
      judged = std::move(searched);
    }
  }
  if (!judged && request.model_program.is_given() && judged.error().kind == ErrorKind::environment)
    return judged.error();
  if (!judged) {
    const Error error = with_complete_mapping(judged.error(), read.history, layout);
    return in_file(join(paths, " + "), with_naming_advice(error, read.history, model, request));
  }
  Judgement& judgement = judged.value();
  const auto hint = question_reading(loaded.value(), judgement.verdict, request, limits);
  if (!hint) return in_file(path, hint.error());
  if (judgement.verdict.kind == VerdictKind::valid) {
    input.unchecked = unchecked_parts(loaded.value(), judgement.verdict, check_options(request));
    if (!hint.value().empty()) input.unchecked.push_back(hint.value());
  } else if (!hint.value().empty() && !judgement.verdict.anomalies.empty()) {
    judgement.verdict.reason += " " + hint.value();
    judgement.verdict.anomalies.front().sentence += " " + hint.value();
  }
  input.rewritings = remarks_on_reading(read, judgement.verdict, check_options(request));
  // The weaker levels that still hold are about clients.
  if (!request.consistency.is_given() && std::ranges::count(read.remarks, "no-clients", &Remark::kind) > 0)
    judgement.verdict.consistency.reset();
  if (judgement.certificate) judgement.certificate->read_with = reading_of(request);
  for (const Remark& remark : read.remarks) judgement.verdict.ignored.push_back(remark.text);
  if (const auto twins = twin_keys(read.remarks); twins && untested(judgement.verdict)) return in_file(path, *twins);
  input.verdict = std::move(judgement.verdict);
  add_observations(input, request);
  if (is_of_run) input.goals = runner::goals_of_replies(read.history);
  input.certificate_verified = judgement.certificate_verified;
  input.time_limit = limits.time;
  input.memory_limit = limits.memory;
  if (const auto added = add_properties_of_program(input, given, console); !added) return added.error();
  if (is_of_unfinished_run(path))
    input.unchecked.emplace_back("the rest of the run: it was broken off or has not ended, so this history is partial");
  reports::add_broken_rules(input);
  if (interrupts() > 0) input.ending = Ending::interrupted;
  name_requested_files(request, input);
  if (request.durable()) input.model_options.emplace_back("--durable");
  if (given.engine.is_given()) input.model_options.insert(input.model_options.end(), {"--engine", given.engine()});
  // The minimal history, if there is one, is what the reproduce command judges.
  if (!input.minimal_path.empty() && !input.verdict->anomalies.empty())
    input.model_options = meaning_of_native(request);
  describe_tool(input);
  write_requested(request, input, judgement.certificate, console);
  const std::string json = console.json() ? render_verdict_json(input) : "";
  if (console.json()) {
    annotate(input, console);
  } else {
    print_result(input, console);
  }
  if (request.open() && !input.report_path.empty()) open_in_browser(request.report(), console);
  return Checked{exit_code(input), json, lacks_times(read.history)};
}

// Each client may have recorded a file of its own.
bool pass_together(const Request& request) {
  if (request.model_program.is_given()) return false;
  constexpr Duration patience = std::chrono::seconds(5);
  auto options = history_options(request);
  const auto is_file = [](const std::string& path) {
    std::error_code ignored;
    return std::filesystem::is_regular_file(path, ignored);
  };
  if (!options || !std::ranges::all_of(request.arguments, is_file)) return false;
  const Limits limits = limits_of(request, request.time_limit.maybe(), {});
  options.value().stop = [&] {
    return limits.since.elapsed() > patience || rss_now() > limits.memory ? stopped_by_time : "";
  };
  const auto read = read_history_files(request.arguments, options.value());
  if (!read) return false;
  const auto model = request.model() == "auto" ? choose_model(read.value().history) : request.model();
  return model && is_valid_otherwise(read.value().history, model.value(), recheck_options(request, limits));
}

}  // namespace

int check_command(const Request& request, Console& console) {
  std::vector<std::vector<std::string>> histories;
  if (request.together()) {
    histories.push_back(request.arguments);
  } else {
    for (const std::string& path : request.arguments) histories.push_back({path});
  }
  if (histories.size() > 1) {
    for (const Option& option : OptionList{request.report, request.certificate, request.minimal}) {
      if (option.is_given()) {
        return fail(Error::bad_input(fmt::format("--{} takes one history, not {}", option.name(), histories.size())),
                    console);
      }
    }
  }
  int exit = 0;
  std::string objects;
  bool may_be_parts = histories.size() > 1;
  for (const std::vector<std::string>& paths : histories) {
    const std::string& path = paths.front();
    if (interrupts() > 0) break;
    if (histories.size() > 1 && !console.json()) console.result(path + "\n");
    const Request options = paths.size() == 1 ? with_options_of_run(request, path) : request;
    auto checked = within_memory([&] { return check_one(paths, options, console); },
                                 [&]() -> Result<Checked> { return without_memory(path, options, console); });
    if (!checked) {
      if (histories.size() == 1) return fail(checked.error(), console);
      console.error(checked.error().to_string());
      objects += (objects.empty() ? "" : ",\n") + error_json(checked.error(), path);
      exit = worse(exit, checked.error().exit_code());
      continue;
    }
    objects += (objects.empty() ? "" : ",\n") + checked.value().json;
    exit = worse(exit, checked.value().exit);
    // The parts of a history are merged by their timestamps.
    if (checked.value().lacks_times && request.order() != "lines") may_be_parts = false;
  }
  if (may_be_parts && exit == invalid_exit && !console.json() && pass_together(request))
    console.result("hint: as one history these files pass; if they are parts of one, pass --together\n");
  if (interrupts() > 0) exit = worse(exit, interrupted_exit);  // the histories that are left were not judged
  if (console.json()) console.result(histories.size() == 1 ? objects + "\n" : "[" + objects + "]\n");
  return exit;
}

}  // namespace faultline::cli
