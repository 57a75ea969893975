// The suite's result as JSON, as JUnit and as annotations.
#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <functional>
#include <set>

#include "campaign/changes.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "raft_situation_lines.hpp"
#include "suite_lines.hpp"
#include "suite_report.hpp"
#include "text/annotation_lines.hpp"
#include "text/junit_file.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

Value problem_value(const SuiteReport& report, const SuiteProblem& problem) {
  const std::vector<std::string> blocked = report.tests_blocked_by(problem);
  return Value::map({{"id", problem.id},
                     {"explained", report.test_of(problem) != nullptr || problem.violation},
                     {"rule", problem.violation ? Value(signature_of(*problem.violation)) : Value()},
                     {"known", problem.is_known},
                     {"test", problem.played},
                     {"finding", problem.finding},
                     {"title", report.title_of(problem)},
                     {"sentence", problem.sentence},
                     {"repro", problem.command},
                     {"run", report.directory + "/" + problem.directory},
                     {"repeats", static_cast<std::int64_t>(problem.repeats)},
                     {"recurred", static_cast<std::int64_t>(problem.recurrences)},
                     {"blocks", Value::list({blocked.begin(), blocked.end()})}});
}

Value variant_value(const SuiteVariant& variant) {
  std::vector<Value::Entry> entries{
      {"name", variant.name}, {"state", words_of(variant.state).id}, {"detail", variant.detail}};
  if (!variant.missing_fault.empty()) entries.emplace_back("missing_fault", variant.missing_fault);
  return Value::map(std::move(entries));
}

Value test_value(const SuiteReport& report, const SuiteTest& test) {
  std::vector<Value::Entry> fields{{"name", test.name},       {"topic", test.topic},
                                   {"title", test.title},     {"state", words_of(test.state()).id},
                                   {"seconds", test.seconds}, {"variants", Value::list(test.variants, variant_value)}};
  if (const SuiteProblem* problem = report.problem_of(test))
    fields.emplace_back("failure", problem_value(report, *problem));
  if (test.state() == SuiteState::blocked) fields.emplace_back("blocked_by", test.leading_variant().blocked_by);
  if (test.lacks_only_situation()) fields.emplace_back("missed_situation", test.leading_variant().situation->id);
  if (test.state() == SuiteState::passed) fields.emplace_back("complete", test.is_complete());
  return Value::map(std::move(fields));
}

Value suite_failure_value(const SuiteFailure& failure) {
  return Value::map({{"test", failure.variant},
                     {"settings", failure.settings},
                     {"restart", failure.restart},
                     {"reliable", failure.is_reliable}});
}

Value postponed_value(const SuiteReport& report) {
  const std::set<std::string> variants = report.retry.value_or(SuiteRetry()).postponed;
  return Value::list({variants.begin(), variants.end()});
}

Value missing_fault_value(const TestGoal& fault) {
  return Value::map({{"name", fault.name}, {"reason", fault.reason}, {"lost", fault.is_lost_fault()}});
}

Value suite_finding_value(const SuiteReport& report, const CampaignFinding& finding) {
  return Value::map({{"id", finding.id},
                     {"class", finding.example.detector},
                     {"cause", finding.example.cause},
                     {"harms", harms_value(finding)},
                     {"known", finding.state == FindingState::known},
                     {"tests", Value::list({finding.tests.begin(), finding.tests.end()})},
                     {"repro", command_line(report.called_as, finding.repeat, report.folder)}});
}

const char* selection_of(const SuiteReport& report) {
  if (report.retry) return "failed";
  return report.are_tests_named ? "named" : "all";
}

JunitResult junit_failure(const SuiteReport& report, const SuiteProblem& problem) {
  std::vector<std::string> lines = explanation_lines(report, problem);
  lines.insert(lines.begin(), title_and_test(report, problem));
  lines.push_back(harmless(problem.command));
  for (std::string& detail : detail_lines(report, problem)) lines.push_back(std::move(detail));
  return {JunitResult::Kind::failure, "", spoken(problem.sentence), join(lines, "\n")};
}

JunitResult junit_result(const SuiteReport& report, const SuiteTest& test) {
  if (test.state() == SuiteState::failed) return junit_failure(report, *report.problem_of(test));
  for (const RefusedTest& refused : report.refused()) {
    if (refused.name == test.name) return {JunitResult::Kind::failure, "", refusal_sentence(refused)};
  }
  std::vector<std::string> lines = unplayed_lines(report, test);
  if (test.state() == SuiteState::known) lines.insert(lines.begin(), test_line(report, test).text);
  if (test.state() != SuiteState::passed) return {JunitResult::Kind::skipped, "", join(lines, "; ")};
  lines.insert(lines.begin(), test.is_complete() ? "passed" : "passed; " + left_out_text(test.cases_left_out()));
  return {.text = join(lines, "\n")};
}

}  // namespace

Value harms_value(const CampaignFinding& finding) {
  std::set<std::string> causes;
  for (const Finding& symptom : finding.symptoms) causes.insert(symptom.own_cause);
  causes.erase("");
  return Value::list({causes.begin(), causes.end()});
}

std::string why_no_pass(const SuiteReport& report) {
  if (report.is_interrupted) return "it was interrupted";
  if (!report.harness_error.empty()) return spoken(report.harness_error);
  return report.exit_code() == 1 ? "" : report.why_undecided();
}

std::string render_suite_json(const SuiteReport& report) {
  static const std::map<int, const char*> verdicts{
      {0, "passed"}, {1, "failed"}, {2, "unknown"}, {3, "broken"}, {130, "interrupted"}};
  std::string reason = why_no_pass(report);
  if (reason.empty() && !report.refused().empty()) reason = refusal_sentence(report.refused().front());
  return to_json(Value::map(
             {{"schema", 1},
              {"verdict", verdicts.at(report.exit_code())},
              {"exit_code", report.exit_code()},
              {"reason", reason.empty() ? report.counts_text() : reason},
              {"system", report.system},
              {"commit", report.commit},
              {"utc", report.utc},
              {"selection", selection_of(report)},
              {"shard", report.shard},
              {"missing_shards", static_cast<std::int64_t>(report.missing_shards)},
              {"warnings", Value::list({report.warnings.begin(), report.warnings.end()})},
              {"left_out", report.left_out()},
              {"missing_faults", Value::list(report.missing_faults, missing_fault_value)},
              {"marks", report.marks},
              {"comparison", report.comparison ? comparison_value(*report.comparison) : Value()},
              {"directory", report.directory},
              {"seed", static_cast<std::int64_t>(report.seed)},
              {"seconds", report.seconds},
              {"notes", Value::list({report.notes.begin(), report.notes.end()})},
              {"raft_situations", raft_situations_value(report.raft_situations)},
              {"problems", Value::list(report.problems, std::bind_front(problem_value, std::cref(report)))},
              {"failures", Value::list(report.failures, suite_failure_value)},
              {"postponed", postponed_value(report)},
              {"tests", Value::list(report.tests, std::bind_front(test_value, std::cref(report)))},
              {"findings", Value::list(report.findings, std::bind_front(suite_finding_value, std::cref(report)))}})) +
         "\n";
}

std::string render_suite_annotations(const SuiteReport& report) {
  std::vector<std::string> lines;
  for (const SuiteProblem& problem : report.problems) {
    if (problem.is_known) continue;
    const std::string command = problem.command.empty() ? "" : " — " + harmless(problem.command);
    lines.push_back(annotation_line("error", title_and_test(report, problem), spoken(problem.sentence) + command));
  }
  for (const CampaignFinding* finding : report.lone_findings())
    lines.push_back(annotation_line("error", finding_title(*finding), spoken(finding->example.sentence)));
  for (const RefusedTest& test : report.refused()) lines.push_back(refusal_annotation(test));
  if (const std::string reason = why_no_pass(report); !reason.empty())
    lines.push_back(annotation_line("error", report.headline(), "This is no pass: " + reason + "."));
  for (const std::string& warning : report.warnings)
    lines.push_back(annotation_line("warning", "The Raft suite", harmless(warning)));
  return first_annotations(lines, report.headline());
}

std::string render_suite_junit(const SuiteReport& report) {
  using enum JunitResult::Kind;
  const std::string system = outside(report.system), suite = system + ".Suite";
  std::vector<JunitCase> cases;
  cases.reserve(report.tests.size());
  for (const SuiteTest& test : report.tests)
    cases.push_back(
        {fmt::format("{}.{}", system, test.topic), std::string(test.name), junit_result(report, test), test.seconds});
  for (const SuiteProblem& problem : report.problems) {
    if (!problem.is_known && report.test_of(problem) == nullptr)
      cases.push_back({suite, problem.id, junit_failure(report, problem)});
  }
  for (const CampaignFinding* finding : report.lone_findings())
    cases.push_back({suite, "finding-" + finding->id, {failure, "", spoken(finding->example.sentence)}});
  // Skipped tests alone would look like a pass.
  if (const std::string reason = why_no_pass(report); !reason.empty())
    cases.push_back({suite, "enough was tested", {error, "", reason}});
  return junit_file("faultline suite " + system, {}, cases, report.seconds);
}

}  // namespace faultline::reports
