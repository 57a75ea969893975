// The suite's result for a terminal, as Markdown, as JSON and as JUnit.
#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "campaign/campaign_parts.hpp"
#include "campaign/changes.hpp"
#include "history/base/phrases.hpp"
#include "history/raft/raft_rules.hpp"
#include "story.hpp"
#include "suite_report.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

std::vector<std::string> explanation_lines(const SuiteReport& report, const SuiteProblem& problem) {
  std::vector<std::string> lines{spoken(problem.sentence)};
  if (problem.violation) {
    if (!problem.consequences.empty()) lines.push_back("What followed: " + spoken(problem.consequences.front()));
    lines.push_back(rule_advice(problem.violation.get()));
    if (problem.violation->is_guess) lines.emplace_back(guessed_fields_caveat);
  } else if (const SuiteTest* test = report.test_of(problem)) {
    lines.push_back(fmt::format("{}. {}", test->source, test->advice));
  }
  if (!problem.evidence().empty()) lines.push_back(problem.evidence());
  if (const auto blocked = report.tests_blocked_by(problem); !blocked.empty())
    lines.push_back(fmt::format("It blocks {}.", counted(blocked.size(), "test")));
  return lines;
}

std::vector<std::string> problem_lines(const SuiteReport& report, const SuiteProblem& problem) {
  std::vector<std::string> lines = explanation_lines(report, problem);
  lines.push_back(harmless(problem.command));
  lines.push_back(
      harmless(fmt::format("finding {}, run: {}/{}", problem.finding, report.directory, problem.directory)));
  return lines;
}

std::string indented(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += "      " + line + "\n";
  return text;
}

// Variants with the same reason share a line.
std::vector<std::string> unplayed_lines(const SuiteTest& test) {
  std::map<std::pair<SuiteState, std::string>, std::vector<std::string>> by_reason;
  for (const SuiteVariant& variant : test.variants) {
    std::string detail = variant.detail;
    if (variant.state == SuiteState::not_run) detail = "the suite or this test ended first";
    if (variant.state == SuiteState::passed && variant.is_minor && test.state() > SuiteState::passed)
      detail = "only about a corner of the rule";
    if (!detail.empty()) by_reason[{variant.state, detail}].push_back(variant.name);
  }
  std::vector<std::string> lines;
  lines.reserve(by_reason.size());
  for (const auto& [reason, names] : by_reason) {
    const std::string_view state = words_of(reason.first).text;
    std::string_view joint = state == "blocked" ? " " : ": ";
    if (reason.first == SuiteState::passed) joint = ", but was ";
    lines.push_back(fmt::format("{}:{} {}{}{}", test.name, join(names, ", "), state, joint, spoken(reason.second)));
  }
  return lines;
}

std::string painted_glyph(SuiteState state, const TerminalStyle& style) {
  static const std::map<std::string_view, int> colours{{"bad", 31}, {"good", 32}, {"unknown", 33}, {"untested", 39}};
  const SuiteStateWords& words = words_of(state);
  return style.colour ? fmt::format("\x1b[1;{}m{}\x1b[0m", colours.at(words.tone), words.glyph)
                      : std::string(words.glyph);
}

// An empty topic stands for all.
std::string inapplicable_lines(const SuiteReport& report, std::string_view topic) {
  std::map<std::string, std::vector<std::string_view>> by_lack;
  for (const SuiteTest& test : report.tests) {
    if (test.state() == SuiteState::inapplicable && (topic.empty() || test.topic == topic))
      by_lack[test.leading_variant().detail].push_back(test.name);
  }
  std::string text;
  for (const auto& [lack, tests] : by_lack) {
    const std::string subject =
        tests.size() == 1 ? fmt::format("{} does", tests.front()) : fmt::format("{} tests do", tests.size());
    text += fmt::format("  – {} not apply: {}\n", subject, spoken(lack));
  }
  return text;
}

std::string title_line(SuiteState state, std::string_view title, const std::string& note, const SuiteReport& report,
                       const TerminalStyle& style) {
  std::size_t width = 0;
  for (const SuiteTest& test : report.tests) width = std::max(width, test.title.size());
  return fmt::format("{} {:{}}  {}\n", painted_glyph(state, style), title, width, note);
}

std::string problem_list(const SuiteReport& report, const TerminalStyle& style) {
  if (report.problems.empty()) return {};
  std::string text = report.problems_text() + "\n";
  std::size_t number = 0;
  for (const SuiteProblem& problem : report.problems) {
    const std::string& name = problem.played.starts_with(problem.id + ":") ? problem.played : problem.id;
    const SuiteState state = problem.is_known ? SuiteState::known : SuiteState::failed;
    text += fmt::format(
        "{} {}", ++number,
        title_line(state, report.title_of(problem), problem.is_known ? name + ", known" : name, report, style));
    text += indented(problem_lines(report, problem));
  }
  return text + "\n";
}

std::string test_lines(const SuiteReport& report, const TerminalStyle& style) {
  if (report.count(SuiteState::inapplicable) == report.tests.size()) return inapplicable_lines(report, "");
  std::string text;
  std::string_view topic;
  for (const SuiteTest& test : report.tests) {
    if (test.topic != topic) {
      if (!topic.empty()) text += inapplicable_lines(report, topic);
      topic = test.topic;
      text += fmt::format("{}\n", topic);
    }
    if (test.state() == SuiteState::inapplicable) continue;
    text += "  " + title_line(test.state(), test.title, test.note(), report, style);
    if (report.problem_of(test) == nullptr && test.state() != SuiteState::blocked &&
        test.state() != SuiteState::not_run)
      text += indented(unplayed_lines(test));
  }
  return text + inapplicable_lines(report, topic);
}

Value problem_value(const SuiteReport& report, const SuiteProblem& problem) {
  const std::vector<std::string> blocked = report.tests_blocked_by(problem);
  return Value::map({{"id", problem.id},
                     {"explained", report.test_of(problem) != nullptr || problem.violation},
                     {"rule", problem.violation ? Value(signature_of(*problem.violation)) : Value()},
                     {"known", problem.is_known},
                     {"test", problem.played},
                     {"finding", problem.finding},
                     {"sentence", problem.sentence},
                     {"repro", problem.command},
                     {"run", report.directory + "/" + problem.directory},
                     {"repeats", static_cast<std::int64_t>(problem.repeats)},
                     {"recurred", static_cast<std::int64_t>(problem.recurrences)},
                     {"blocks", Value::list({blocked.begin(), blocked.end()})}});
}

Value test_value(const SuiteReport& report, const SuiteTest& test) {
  std::vector<Value> variants;
  variants.reserve(test.variants.size());
  for (const SuiteVariant& variant : test.variants)
    variants.push_back(
        Value::map({{"name", variant.name}, {"state", words_of(variant.state).id}, {"detail", variant.detail}}));
  std::vector<Value::Entry> fields{{"name", test.name},       {"topic", test.topic},
                                   {"title", test.title},     {"state", words_of(test.state()).id},
                                   {"seconds", test.seconds}, {"variants", Value::list(std::move(variants))}};
  if (const SuiteProblem* problem = report.problem_of(test))
    fields.emplace_back("failure", problem_value(report, *problem));
  if (test.state() == SuiteState::blocked) fields.emplace_back("blocked_by", test.leading_variant().blocked_by);
  if (test.state() == SuiteState::passed) fields.emplace_back("complete", test.is_complete());
  return Value::map(std::move(fields));
}

std::string junit_failure(const SuiteReport& report, const SuiteProblem& problem) {
  return fmt::format(R"(<failure message="{}">{}</failure>)", xml(spoken(problem.sentence)),
                     xml(join(problem_lines(report, problem), "\n")));
}

std::string junit_result(const SuiteReport& report, const SuiteTest& test) {
  if (test.state() == SuiteState::failed) return junit_failure(report, *report.problem_of(test));
  std::vector<std::string> lines = unplayed_lines(test);
  if (lines.empty() || test.state() <= SuiteState::passed) lines.insert(lines.begin(), test.note());
  if (test.state() == SuiteState::passed) return "<system-out>" + xml(join(lines, "\n")) + "</system-out>";
  return fmt::format(R"(<skipped message="{}"/>)", xml(join(lines, "; ")));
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

std::string render_suite_terminal(const SuiteReport& report, const TerminalStyle& style) {
  const bool has_run = report.count(SuiteState::passed) > 0 || !report.findings.empty();
  std::string text = problem_list(report, style);
  if (has_run || report.harness_error.empty()) text += test_lines(report, style);
  if (!report.notes.empty()) text += "Messages\n";
  for (const std::string& note : report.notes) text += "  " + join(split(note, '\n'), "\n      ") + "\n";
  for (const CampaignFinding& finding : report.findings) {
    const bool is_listed = std::ranges::count(report.problems, finding.id, &SuiteProblem::finding) > 0;
    text += fmt::format("{} {}{}: {}\n", is_listed ? "finding" : "also seen", finding.id,
                        finding.state == FindingState::known ? ", known" : "",
                        spoken(finding.cause.empty() ? finding.anomaly : finding.cause));
    if (!is_listed && !finding.repro.empty()) text += "  " + harmless(finding.repro) + "\n";
  }
  text += changes_for_terminal(changes_of(report.comparison, report.findings));
  for (const std::string& caveat : report.caveats()) text += harmless(caveat) + "\n";
  if (!report.shard.empty()) text += "shard " + report.shard + ": ";
  text += fmt::format("{}, in {:.0f} s\n", report.counts_text(), report.seconds);
  if (const std::string reason = why_no_pass(report); !reason.empty()) text += "This is no pass: " + reason + ".\n";
  text += fmt::format("report: {}/index.html\n", harmless(report.directory));
  return style.utf8 ? text : to_ascii(text);
}

std::string render_suite_test(const SuiteReport& report, const SuiteTest& test, const TerminalStyle& style) {
  std::string text = "  " + title_line(test.state(), test.title, test.note(), report, style);
  if (const SuiteProblem* problem = report.problem_of(test)) text += indented(problem_lines(report, *problem));
  return style.utf8 ? text : to_ascii(text);
}

std::string render_suite_markdown(const SuiteReport& report) {
  const auto folded = [](std::string_view title, const std::string& body) {
    return fmt::format("\n<details><summary>{}</summary>\n\n{}\n</details>\n", title, block(body));
  };
  std::string text =
      fmt::format("## {}\n\n{}\n\n{}, in {:.0f} s. {}\n", prose(report.headline()), prose(report.scope()),
                  report.counts_text(), report.seconds, prose(join(report.caveats(), " ")));
  if (const std::string reason = why_no_pass(report); !reason.empty())
    text += "\nThis is no pass: " + prose(reason) + ".\n";
  text += changes_for_markdown(changes_of(report.comparison, report.findings));
  for (const SuiteProblem& problem : report.problems) {
    text += fmt::format("\n### {} {}\n\n{}\n", problem.is_known ? "Known:" : "✗", prose(report.title_of(problem)),
                        prose(join(explanation_lines(report, problem), " ")));
    text += "\n" + block(harmless(problem.command) + "\n");
  }
  if (const auto lines = known_table_lines(report.findings); !lines.empty())
    text += folded("Accept a failure as known", join(lines, "\n"));
  return text + folded("All tests", test_lines(report, {}));
}

std::string render_suite_json(const SuiteReport& report) {
  static const std::map<int, const char*> verdicts{
      {0, "passed"}, {1, "failed"}, {2, "unknown"}, {3, "broken"}, {130, "interrupted"}};
  std::vector<Value> tests, found, problems;
  problems.reserve(report.problems.size());
  for (const SuiteProblem& problem : report.problems) problems.push_back(problem_value(report, problem));
  tests.reserve(report.tests.size());
  found.reserve(report.findings.size());
  for (const SuiteTest& test : report.tests) tests.push_back(test_value(report, test));
  for (const CampaignFinding& finding : report.findings) {
    found.push_back(Value::map({{"id", finding.id},
                                {"class", finding.anomaly},
                                {"cause", finding.cause},
                                {"harms", harms_value(finding)},
                                {"known", finding.state == FindingState::known},
                                {"tests", Value::list({finding.tests.begin(), finding.tests.end()})},
                                {"repro", finding.repro}}));
  }
  const std::string reason = why_no_pass(report);
  return to_json(Value::map({{"schema", 1},
                             {"verdict", verdicts.at(report.exit_code())},
                             {"exit_code", report.exit_code()},
                             {"reason", reason.empty() ? report.counts_text() : reason},
                             {"system", report.system},
                             {"commit", report.commit},
                             {"utc", report.utc},
                             {"shard", report.shard},
                             {"missing_shards", static_cast<std::int64_t>(report.missing_shards)},
                             {"warnings", Value::list({report.warnings.begin(), report.warnings.end()})},
                             {"left_out", report.left_out()},
                             {"marks", report.marks},
                             {"comparison", report.comparison ? comparison_value(*report.comparison) : Value()},
                             {"directory", report.directory},
                             {"seed", static_cast<std::int64_t>(report.seed)},
                             {"seconds", report.seconds},
                             {"notes", Value::list({report.notes.begin(), report.notes.end()})},
                             {"problems", Value::list(std::move(problems))},
                             {"tests", Value::list(std::move(tests))},
                             {"findings", Value::list(std::move(found))}})) +
         "\n";
}

std::string render_suite_junit(const SuiteReport& report) {
  const std::string system = xml(outside(report.system));
  std::string cases;
  const auto add_case = [&](std::string_view topic, std::string_view name, const std::string& result,
                            double seconds = 0) {
    cases += fmt::format("    <testcase classname=\"{}.{}\" name=\"{}\" time=\"{:.1f}\">{}</testcase>\n", system,
                         xml(topic), xml(name), seconds, result);
  };
  for (const SuiteTest& test : report.tests) add_case(test.topic, test.name, junit_result(report, test), test.seconds);
  std::size_t unexplained = 0;
  for (const SuiteProblem& problem : report.problems) {
    if (problem.is_known || report.test_of(problem) != nullptr) continue;
    add_case("Suite", problem.id, junit_failure(report, problem));
    ++unexplained;
  }
  // Skipped tests alone would look like a pass.
  const std::string reason = why_no_pass(report);
  const std::size_t errors = reason.empty() ? 0 : 1, failures = report.count(SuiteState::failed);
  if (errors > 0) add_case("Suite", "enough was tested", fmt::format(R"(<error message="{}"/>)", xml(reason)));
  const std::size_t skipped = report.tests.size() - failures - report.count(SuiteState::passed);
  return fmt::format(R"(<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="faultline suite {}" tests="{}" failures="{}" errors="{}" skipped="{}" time="{:.1f}">
{}  </testsuite>
</testsuites>
)",
                     system, report.tests.size() + unexplained + errors, failures + unexplained, errors, skipped,
                     report.seconds, cases);
}

}  // namespace faultline::reports
