// faultline suite: lists the tests of the Raft suite, or plays them on a system and reports each.
#include <faultline/formats.hpp>

#include <fmt/format.h>

#include "adapters/campaign/hunt/suite_engine.hpp"
#include "adapters/campaign/suite/suite_results.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/runner/record/conclude.hpp"
#include "campaign/hunt_command.hpp"
#include "campaign/preparation.hpp"
#include "check/judge.hpp"
#include "commands.hpp"
#include "earlier_result.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/fields.hpp"
#include "problem_accounts.hpp"
#include "reports/text/escapes.hpp"
#include "run/configure.hpp"
#include "run/suite_offer.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

// With a system, the list also says which variants do not apply to it.
void list_tests(const campaign::SuiteCases& cases, Console& console) {
  std::string text;
  std::vector<Value> objects;
  std::string_view topic;
  for (const reports::SuiteTest& test : campaign::suite_results(cases, "").tests) {
    if (std::exchange(topic, test.topic) != test.topic) text += fmt::format("{}\n", topic);
    text += fmt::format("  {}: {}\n", test.name, test.title);
    std::map<std::string, std::vector<std::string>> by_lack;
    for (const reports::SuiteVariant& variant : test.variants) by_lack[variant.detail].push_back(variant.name);
    for (const auto& [lack, names] : by_lack)
      text += fmt::format("      {}{}\n", join(names, ", "), lack.empty() ? "" : " (does not apply: " + lack + ")");
    objects.push_back(Value::map({{"name", test.name},
                                  {"topic", test.topic},
                                  {"title", test.title},
                                  {"source", test.source},
                                  {"variants", stored_fields::list_of_strings(by_lack[""])}}));
  }
  if (console.json()) text = to_json(Value::map({{"schema", 1}, {"tests", Value::list(std::move(objects))}})) + "\n";
  console.result(text);
}

Result<SuiteSubject> subject_of(const campaign::Matrix& matrix, Console& console) {
  const campaign::RunSpec run = run_without_faults(matrix);
  const auto checked = possible(matrix, run, console);
  if (!checked) return checked.error();
  const runner::RunConfig config = checked.value().value_or(runner::RunConfig());
  return suite_subject(matrix.targets[run.target].options, settings_of(matrix, run).value(), config,
                       hunted_workloads(matrix, config));
}

// The user's command, without the options that only choose tests or the output.
std::string command_of_suite(const Settings& settings, campaign::Options given) {
  const char* const subject = settings.given("system") ? "system" : "target";
  std::string command = called_as() + " suite " + campaign::setting_words(subject, settings.text(subject));
  given.erase(subject);
  for (const char* name : {"workload", "known"}) {
    if (settings.given(name)) given[name] = settings.text(name);
  }
  for (const auto& [key, value] : given) command += " " + campaign::setting_words(key, value);
  return command;
}

Result<fs::path> make_suite_directory(const Settings& settings, const std::string& system) {
  fs::path out = fs::path("suites") / system / utc_compact();
  if (settings.given("out")) out = (fs::path(settings.text("out")) / "").parent_path();
  std::error_code error;
  if (fs::exists(out / "results.jsonl", error) || fs::exists(out / "history.jsonl", error))
    return Error::bad_input(out.string() + ": this directory belongs to a run, hunt or campaign",
                            "name another one with --out");
  fs::create_directories(out, error);
  if (!error) return out;
  return Error::environment(fmt::format("{}: cannot create the directory: {}", out.string(), error.message()),
                            "choose a writable one with --out");
}

void announce_tests(reports::SuiteReport report, const std::vector<std::string_view>& names, ProblemAccounts& accounts,
                    Console& console) {
  for (const reports::SuiteTest& test : report.tests) {
    // What blocks a test may be known only in the end.
    const bool has_mark =
        test.state() != reports::SuiteState::inapplicable && test.state() != reports::SuiteState::blocked;
    if (!has_mark || std::ranges::count(names, test.name) == 0) continue;
    const auto problem = std::ranges::find(report.problems, test.name, &reports::SuiteProblem::id);
    if (problem != report.problems.end()) accounts.complete(*problem, report);
    for (const std::string& line : split(render_suite_test(report, test, {.utf8 = console.style().utf8}), '\n')) {
      if (!line.empty()) console.note(line);
    }
  }
}

int report_suite(reports::SuiteReport report, ProblemAccounts& accounts, Console& console) {
  for (reports::SuiteProblem& problem : report.problems) accounts.complete(problem, report);
  for (const auto& [name, render] :
       {std::pair("index.html", &reports::render_suite_html), std::pair("junit.xml", &reports::render_suite_junit),
        std::pair("suite.json", &reports::render_suite_json)}) {
    const auto written = write_file(fs::path(report.directory) / name, render(report));
    if (!written) report.harness_error = runner::in_one_sentence(written.error());
  }
  console.summary(reports::block(render_suite_terminal(report, {})));
  console.result(console.json() ? render_suite_json(report) : render_suite_terminal(report, console.style()));
  return report.exit_code();
}

int play_suite(const Settings& settings, campaign::Matrix& matrix, campaign::SuiteCases cases,
               const campaign::Options& options, Console& console) {
  const campaign::Subject& target = matrix.targets[matrix.hunt->target];
  const auto out = make_suite_directory(settings, target.name);
  if (!out) return fail(out.error(), console);
  campaign::order_by_test(cases);

  const Stopwatch watch;
  const std::uint64_t seed = matrix.hunt->seed.value_or(random_seed());
  campaign::FindingTally tally(matrix, utc_text().substr(0, 10), out.value().string());
  const auto results = [&] {
    reports::SuiteReport report = suite_results(cases, command_of_suite(settings, target.options));
    report.system = target.name;
    report.findings = tally.findings();
    report.are_tests_named = settings.given("test");
    report.directory = out.value().string();
    report.seed = seed;
    report.seconds = std::chrono::duration<double>(watch.elapsed()).count();
    return report;
  };
  ProblemAccounts accounts(console);
  const campaign::SuiteEngine::Setup setup{.options = options,
                                           .out = out.value(),
                                           .seed = seed,
                                           .parallel = settings.given("parallel") ? settings.number("parallel") : 0,
                                           .on_settled = [&](const std::vector<std::string_view>& tests) {
                                             announce_tests(results(), tests, accounts, console);
                                           }};
  campaign::SuiteEngine engine(matrix, cases, tally, setup, console);
  const campaign::PoolEnd end = engine.run();
  console.phase("report");
  reports::SuiteReport report = results();
  if (const auto& messages = engine.messages()) report.notes = notes_on_messages(cases, *messages);
  report.is_interrupted = end.interrupted;
  if (end.failure) report.harness_error = runner::in_one_sentence(*end.failure);
  const int code = report_suite(std::move(report), accounts, console);
  if (settings.flag("open")) open_in_browser(setup.out / "index.html", console);
  return code;
}

}  // namespace

int suite_command(const Settings& settings, Console& console) {
  const auto variants = campaign::choose_variants(settings.list("test"));
  if (!variants) return fail(variants.error(), console);
  if (settings.flag("list") && !settings.given("system") && !settings.given("target")) {
    list_tests(enumerate_cases(variants.value(), {}), console);
    return 0;
  }
  auto plan = plan_of_hunt(settings);
  const auto subject = plan ? subject_of(plan.value().matrix, console) : plan.error();
  if (!subject) return fail(subject.error(), console);
  campaign::Matrix& matrix = plan.value().matrix;
  campaign::SuiteCases cases = enumerate_cases(variants.value(), subject.value().offer);
  if (settings.flag("failed")) {
    auto left = cases_to_play_again(std::move(cases), settings, matrix.targets[matrix.hunt->target].name);
    if (!left) return fail(left.error(), console);
    cases = std::move(left).value();
  }
  if (settings.flag("list")) {
    list_tests(cases, console);
    return 0;
  }
  warn_of_expired_failures(matrix, console);
  return play_suite(settings, matrix, std::move(cases), subject.value().options, console);
}

}  // namespace faultline::cli
