// faultline suite: lists the tests of the Raft suite, or plays them on a system and reports each.
#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <list>

#include "adapters/campaign/hunt/suite_engine.hpp"
#include "adapters/campaign/suite/suite_results.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/runner/account/messages.hpp"
#include "adapters/runner/account/test_steps.hpp"
#include "adapters/runner/record/conclude.hpp"
#include "adapters/triage/finding_file.hpp"
#include "campaign/hunt_command.hpp"
#include "campaign/preparation.hpp"
#include "check/judge.hpp"
#include "commands.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/episodes/fields.hpp"
#include "reports/text/escapes.hpp"
#include "reproduce/conversion.hpp"
#include "run/configure.hpp"
#include "suite_offer.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

// With a system, the list also says which variants do not apply to it.
void list_tests(const campaign::SuiteCases& cases, Console& console) {
  std::string text;
  std::vector<Value> objects;
  std::string_view topic;
  for (const reports::SuiteTest& test : campaign::test_results(cases, "")) {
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

// Stores the repeats with the run, so that `replay --confirm` knows how many runs show a fix.
Result<void> save_rate(const fs::path& run, const reports::SuiteFailure& failure, const std::string& cause) {
  auto read = triage::read_reproducer(run, cause, read_run_options);
  if (!read) return read.error();
  triage::Reproducer& reproducer = read.value();
  if (failure.recurrences == 0 || reproducer.episode.episodes.empty()) return {};
  reproducer.keep_first_finding();
  reproducer.episode.episodes.resize(1);  // A failure that has recurred keeps a run that began with its test.
  reproducer.rounds = campaign::rounds_alone;
  reproducer.rate = {.replays = failure.repeats, .recurred = failure.recurrences};
  return write_finding_file(run / triage::finding_file, reproducer);
}

// Checks a failure's run again, so that its page is about this finding and has its rate.
Result<runner::FinishedRun> reopen_run(const fs::path& path, const reports::SuiteFailure& failure,
                                       const std::string& cause) {
  const auto directory = RunDirectory::open(path);
  const auto settings = directory ? Settings::from_file(*find_verb("run"), path / "run.toml") : directory.error();
  if (!settings) return settings.error();
  runner::Presentation presentation{.focus = cause};
  if (failure.repeats > 0)
    presentation.trials = {{"alone", fmt::format("recurred in {} of {} runs", failure.recurrences, failure.repeats)}};
  Console quiet(Settings::parse(*find_verb("suite"), {"--quiet"}).value());
  return runner::conclude_recorded(recorded_config(settings.value()), directory.value(), quiet, {}, presentation);
}

void add_steps(reports::SuiteFailure& failure, const runner::FinishedRun& run, const fs::path& directory) {
  constexpr std::size_t most_drawn = 24;
  const std::vector<FindingAccount::Step>& steps = run.report.account.steps;
  if (steps.empty()) return;
  failure.sentence = run.outcome.findings.front().sentence;
  failure.history = run.history.get();
  failure.account.steps = steps;
  failure.first_drawn_step = steps.size() - std::min(steps.size(), most_drawn);
  failure.account.messages = runner::messages_around(directory, failure.account, failure.first_drawn_step);
  const auto test = runner::last_test_before(*run.history, steps.back().time);
  if (test && test->has_only_failed_restart) failure.advice = join(test->about.lines, " ");
}

// Gives each failure its sentence and its steps. Returns the runs, to which the report then points.
std::list<runner::FinishedRun> explain_failures(reports::SuiteReport& report, Console& console) {
  std::list<runner::FinishedRun> runs;
  for (reports::SuiteTest& test : report.tests) {
    if (!test.failure) continue;
    reports::SuiteFailure& failure = *test.failure;
    const CampaignFinding& finding = *std::ranges::find(report.findings, failure.finding, &CampaignFinding::id);
    const fs::path directory = fs::path(report.directory) / failure.directory;
    failure.sentence = finding.sentence;
    if (failure.repeats > 0 && failure.recurrences == 0)
      failure.command = command_on("replay", directory) + finding.system_option + " --confirm";
    if (interrupts() > 0) continue;
    auto run = reopen_run(directory, failure, finding.cause);
    if (!run) {
      console.error(run.error().to_string());
      continue;
    }
    if (const auto saved = save_rate(directory, failure, finding.cause); !saved)
      console.error(saved.error().to_string());
    add_steps(failure, runs.emplace_back(std::move(run).value()), directory);
  }
  return runs;
}

int report_suite(reports::SuiteReport report, Console& console) {
  const std::list<runner::FinishedRun> runs = explain_failures(report, console);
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
  if (settings.flag("list")) {
    list_tests(cases, console);
    return 0;
  }
  warn_of_expired_failures(matrix, console);
  const campaign::Subject& target = matrix.targets[matrix.hunt->target];
  const auto out = make_suite_directory(settings, target.name);
  if (!out) return fail(out.error(), console);

  const Stopwatch watch;
  const campaign::SuiteEngine::Setup setup{.options = subject.value().options,
                                           .out = out.value(),
                                           .seed = matrix.hunt->seed.value_or(random_seed()),
                                           .parallel = settings.given("parallel") ? settings.number("parallel") : 0};
  campaign::FindingTally tally(matrix, utc_text().substr(0, 10), setup.out.string());
  const campaign::PoolEnd end = campaign::SuiteEngine(matrix, cases, tally, setup, console).run();
  console.phase("report");
  const int code = report_suite({.system = target.name,
                                 .tests = test_results(cases, command_of_suite(settings, target.options)),
                                 .findings = tally.findings(),
                                 .are_tests_named = settings.given("test"),
                                 .is_interrupted = end.interrupted,
                                 .harness_error = end.failure ? runner::in_one_sentence(*end.failure) : "",
                                 .directory = setup.out.string(),
                                 .seed = setup.seed,
                                 .seconds = std::chrono::duration<double>(watch.elapsed()).count()},
                                console);
  if (settings.flag("open")) open_in_browser(setup.out / "index.html", console);
  return code;
}

}  // namespace faultline::cli
