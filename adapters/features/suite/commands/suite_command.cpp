// faultline suite: lists the tests of the Raft suite, or plays them on a system and reports each.
#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/features/campaign/commands/preparation.hpp"
#include "adapters/features/campaign/commands/tested_build.hpp"
#include "adapters/features/suite/feature.hpp"
#include "adapters/features/suite/hunt/suite_engine.hpp"
#include "adapters/features/suite/planning/suite_results.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/missing_faults.hpp"
#include "adapters/run/record/conclude.hpp"
#include "earlier_result.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/stored_fields.hpp"
#include "known_option.hpp"
#include "problem_accounts.hpp"
#include "suite_directory.hpp"
#include "suite_offer.hpp"
#include "tested_target.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

// With a system, the list also says which variants do not apply to it, or cannot be tested on this machine.
void list_tests(const campaign::SuiteCases& cases, Console& console) {
  std::string text;
  std::vector<Value> objects;
  std::string_view topic;
  for (const reports::SuiteTest& test : campaign::suite_results(cases, "").tests) {
    if (std::exchange(topic, test.topic) != test.topic) text += fmt::format("{}\n", topic);
    text += fmt::format("  {}: {}\n", test.name, test.title);
    std::map<std::string, std::vector<std::string>> by_lack;
    for (const reports::SuiteVariant& variant : test.variants) {
      const std::string lack = fmt::format(" ({}: {})", words_of(variant.state).text, variant.detail);
      by_lack[variant.detail.empty() ? "" : lack].push_back(variant.name);
    }
    for (const auto& [lack, names] : by_lack) text += fmt::format("      {}{}\n", join(names, ", "), lack);
    objects.push_back(Value::map({{"name", test.name},
                                  {"topic", test.topic},
                                  {"title", test.title},
                                  {"source", test.source},
                                  {"variants", stored_fields::list_of_strings(by_lack[""])}}));
  }
  if (console.json()) text = to_json(Value::map({{"schema", 1}, {"tests", Value::list(std::move(objects))}})) + "\n";
  console.result(text);
}

// It has no runs yet. The engine adds each one when it has ended.
Result<campaign::Matrix> matrix_of_suite(const Request& asked) {
  const auto target = tested_target(asked);
  auto known = target ? known_findings(asked, target.value()) : target.error();
  if (!known) return known.error();
  return campaign::Matrix{.name = target.value().name,
                          .targets = {target.value()},
                          .known = std::move(known).value(),
                          .hunt = chosen_runs(asked)};
}

// Sets Matrix::build.
Result<SuiteSubject> subject_of(campaign::Matrix& matrix, const std::vector<campaign::ChosenVariant>& variants,
                                Console& console) {
  campaign::RunSpec run = run_without_faults(matrix);
  run.upgrades_later &=
      std::ranges::any_of(variants, [](const auto& one) { return one.needs.groups.contains("upgrade"); });
  const auto checked = possible(matrix, run, console);
  if (!checked) return checked.error();
  const runner::RunConfig config = checked.value().value_or(runner::RunConfig());
  if (!config.unused_options.empty()) return config.unused_options.front().second;
  if (auto fine = runner::refuse_missing_faults(with_named_faults(matrix, config)); !fine) return fine.error();
  matrix.build = tested_build(matrix, {config});
  return suite_subject(matrix.targets[run.target].options, settings_of(matrix, run).value(), config,
                       hunted_workloads(matrix, config));
}

// The user's command, without the options that only choose tests or the output.
std::string command_of_suite(const Request& asked, campaign::Options given) {
  const std::string subject = asked.system.is_given() ? "system" : "target";
  std::string command = called_as() + " suite " + campaign::setting_words(subject, asked[subject].text());
  given.erase(subject);
  if (asked.workload.is_given()) given["workload"] = asked.workload();
  for (const auto& [key, value] : given) command += " " + campaign::setting_words(key, value);
  return command;
}

// Without paths, which may differ between the machines.
std::string plan_of_shards(const Request& asked, const campaign::Options& given) {
  std::string plan = asked.workload() + " " + asked.test.text();
  for (const auto& [key, value] : given) {
    if (key != "system" && key != "binary" && key != "upgrade-to") plan += " " + campaign::setting_words(key, value);
  }
  return plan;
}

void note_known_tables(const std::vector<KnownFinding>& tables, campaign::PlayedSuite& planned) {
  for (const KnownFinding& table : tables) {
    if (table.until >= planned.utc.substr(0, 10)) {
      planned.accepted_tests.insert(table.tests.begin(), table.tests.end());
    } else {
      planned.warnings.push_back(fmt::format("The [[known]] table for {} expired on {}, and accepts nothing.",
                                             escape_controls(table.names()), table.until));
    }
  }
}

Result<campaign::PlayedSuite> plan_suite(const Request& asked, campaign::Matrix& matrix, campaign::SuiteCases cases) {
  const campaign::Subject& target = matrix.targets[matrix.hunt->target];
  campaign::PlayedSuite planned{.system = target.name,
                                .build = matrix.build,
                                .utc = utc_text(),
                                .command = command_of_suite(asked, target.options),
                                .plan = plan_of_shards(asked, target.options),
                                .seed = matrix.hunt->seed.value_or(random_seed()),
                                .are_tests_named = asked.test.is_given()};
  if (asked.known.is_given()) planned.known_option = " " + campaign::setting_words("known", asked.known());
  if (asked.budget.is_given() && asked.budget() <= Duration())
    return Error::bad_input("--budget must be more than 0s", "try --budget 5m");
  note_known_tables(matrix.known, planned);
  if (asked.baseline.is_given()) {
    if (auto added = add_baseline(matrix, asked.baseline(), asked.out.is_given() ? asked.out() : ""); !added)
      return added.error();
    planned.baseline = matrix.baseline;
  }
  planned.known = matrix.known;
  planned.cases = std::move(cases);
  if (asked.failed()) {
    auto chosen = cases_to_play_again(std::move(planned.cases), asked, target.name);
    if (!chosen) return chosen.error();
    planned.is_retry = !chosen.value().is_whole;
    planned.needs_enough = chosen.value().needs_enough;
    planned.postponed = chosen.value().postponed;
    planned.cases = std::move(chosen).value().cases;
  }

  // A parallel job of a CI may be meant to play the whole suite, so its environment makes no shard.
  const auto shard = asked.shard.is_given() ? shard_in(asked) : campaign::Shard();
  if (!shard) return shard.error();
  planned.shard = shard.value();
  // Every shard plays the basics, since it has to avoid what they show to be broken.
  const auto is_basic = [](const campaign::SuiteCase& one) { return suite::is_basic(one.test); };
  const auto own_tests = tests_of_shard(planned.shard);
  std::erase_if(planned.cases,
                [&](const campaign::SuiteCase& one) { return !is_basic(one) && !own_tests.contains(one.test); });
  return planned;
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
    const std::string line = render_suite_test(report, test, {.utf8 = console.style().utf8});
    if (test.state() == reports::SuiteState::failed && !report.retry) {
      console.note(line);
    } else {
      console.log(line);
    }
  }
}

// The author waits for --failed, and can go on working once a finding is known. `told` has the ids of the problems and
// the names of the variants that were announced.
void announce_retry(reports::SuiteReport report, std::set<std::string>& told, ProblemAccounts& accounts,
                    Console& console) {
  const TerminalStyle style{.utf8 = console.style().utf8};
  const reports::SuiteRetry retry = report.retry.value_or(reports::SuiteRetry());
  for (const std::string& variant : retry.fixed) {
    if (told.insert(variant).second) console.note(variant + " passes now");
  }
  for (reports::SuiteProblem& problem : report.problems) {
    if (problem.is_known || problem.is_being_examined || !told.insert(problem.id).second) continue;
    accounts.complete(problem, report);
    console.note(render_suite_problem(report, problem, style));
  }
}

int play_suite(const Request& asked, campaign::Matrix& matrix, campaign::PlayedSuite played,
               const campaign::Options& options, Console& console) {
  const std::string name = utc_compact() + (played.shard.whole() ? "" : fmt::format("-{}", played.shard.index + 1));
  const auto out =
      make_suite_directory(asked.out.is_given() ? fs::path(asked.out()) : fs::path("suites") / played.system / name);
  if (!out) return fail(out.error(), console);

  const auto store_shard = [&] {
    return asked.shard.is_given() ? write_file(out.value() / shard_file, campaign::to_json(played)) : Result<void>();
  };
  played.is_interrupted = true;  // This is what a kill leaves.
  if (auto stored = store_shard(); !stored) return fail(stored.error(), console);
  played.is_interrupted = false;
  const Stopwatch watch;
  const auto results = [&] {
    played.seconds = std::chrono::duration<double>(watch.elapsed()).count();
    return played.report(out.value().string());
  };
  ProblemAccounts accounts(console);
  std::set<std::string> told;
  const campaign::SuiteEngine::Setup setup{.options = options,
                                           .out = out.value(),
                                           .seed = played.seed,
                                           .parallel = asked.parallel.is_given() ? asked.parallel() : 0,
                                           .budget = asked.budget.is_given() ? asked.budget() : Duration::max(),
                                           .shard = played.shard,
                                           .on_settled = [&](const std::vector<std::string_view>& tests) {
                                             if (!tests.empty()) announce_tests(results(), tests, accounts, console);
                                             if (played.is_retry) announce_retry(results(), told, accounts, console);
                                           }};
  campaign::SuiteEngine engine(matrix, played, setup, console);
  const campaign::PoolEnd end = engine.run();
  console.phase("report");
  played.is_interrupted = end.interrupted;
  played.has_run_out_of_time = engine.has_run_out_of_time();
  if (end.failure) played.harness_error = runner::in_one_sentence(*end.failure);
  reports::SuiteReport report = results();
  if (auto stored = store_shard(); !stored) report.harness_error = runner::in_one_sentence(stored.error());
  return report_suite(std::move(report), accounts, asked, console);
}

}  // namespace

int suite_command(const Request& asked, Console& console) {
  const auto variants = campaign::choose_variants(asked.test());
  if (!variants) return fail(variants.error(), console);
  if (asked.list() && !asked.system.is_given() && !asked.target.is_given()) {
    list_tests(enumerate_cases(variants.value(), {}), console);
    return 0;
  }
  auto plan = matrix_of_suite(asked);
  const auto subject = plan ? subject_of(plan.value(), variants.value(), console) : plan.error();
  if (!subject) return fail(subject.error(), console);
  campaign::Matrix& matrix = plan.value();
  auto planned = plan_suite(asked, matrix, enumerate_cases(variants.value(), subject.value().offer));
  if (!planned) return fail(planned.error(), console);
  if (asked.list()) {
    list_tests(planned.value().cases, console);
    return 0;
  }
  if (asked.failed() && !planned.value().is_retry)
    console.note("the last result leaves nothing to play again, so the whole suite is played");
  return play_suite(asked, matrix, std::move(planned).value(), subject.value().options, console);
}

}  // namespace faultline::cli
