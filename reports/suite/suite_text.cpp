// The suite's result for a terminal, as JSON and as JUnit.
#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "suite_report.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

std::vector<std::string> failure_lines(const SuiteReport& report, const SuiteTest& test, const SuiteFailure& failure) {
  std::vector<std::string> lines{spoken(failure.sentence), fmt::format("{}. {}", test.source, test.advice)};
  if (!failure.advice.empty()) lines.back() = failure.advice;
  if (failure.repeats > 0) lines.push_back(failure.rate_text());
  lines.push_back(harmless(failure.command));
  lines.push_back(harmless(fmt::format("run: {}/{}", report.directory, failure.directory)));
  return lines;
}

// Variants with the same reason share a line.
std::vector<std::string> unplayed_lines(const SuiteTest& test) {
  std::map<std::pair<SuiteState, std::string>, std::vector<std::string>> by_reason;
  for (const SuiteVariant& variant : test.variants) {
    if (!variant.detail.empty()) by_reason[{variant.state, variant.detail}].push_back(variant.name);
  }
  std::vector<std::string> lines;
  lines.reserve(by_reason.size());
  for (const auto& [reason, names] : by_reason)
    lines.push_back(
        fmt::format("{}:{} {}: {}", test.name, join(names, ", "), words_of(reason.first).text, spoken(reason.second)));
  return lines;
}

std::vector<std::string> lines_below(const SuiteReport& report, const SuiteTest& test) {
  if (!test.failure) return unplayed_lines(test);
  const SuiteTest* best = report.best_test_of(test.failure->finding);
  if (best == &test) return failure_lines(report, test, *test.failure);
  return {fmt::format("The same finding as {}.", best->name)};
}

std::string painted_glyph(SuiteState state, const TerminalStyle& style) {
  static const std::map<std::string_view, int> colours{{"bad", 31}, {"good", 32}, {"unknown", 33}, {"untested", 39}};
  const SuiteStateWords& words = words_of(state);
  return style.colour ? fmt::format("\x1b[1;{}m{}\x1b[0m", colours.at(words.tone), words.glyph)
                      : std::string(words.glyph);
}

// An empty topic stands for all.
std::string inapplicable_lines(const SuiteReport& report, std::string_view topic) {
  std::map<std::string, std::size_t> by_lack;
  for (const SuiteTest& test : report.tests) {
    if (test.state() == SuiteState::inapplicable && (topic.empty() || test.topic == topic))
      ++by_lack[test.leading_variant().detail];
  }
  std::string text;
  for (const auto& [lack, tests] : by_lack)
    text += fmt::format("  – {} not apply: {}\n", counted(tests, "test does", "tests do"), spoken(lack));
  return text;
}

std::string test_lines(const SuiteReport& report, const TerminalStyle& style) {
  if (report.count(SuiteState::inapplicable) == report.tests.size()) return inapplicable_lines(report, "");
  std::size_t width = 0;
  for (const SuiteTest& test : report.tests) width = std::max(width, test.title.size());
  std::string text;
  std::string_view topic;
  for (const SuiteTest& test : report.tests) {
    if (test.topic != topic) {
      if (!topic.empty()) text += inapplicable_lines(report, topic);
      topic = test.topic;
      text += fmt::format("{}\n", topic);
    }
    if (test.state() == SuiteState::inapplicable) continue;
    text += fmt::format("  {} {:{}}  {}\n", painted_glyph(test.state(), style), test.title, width, test.note());
    for (const std::string& line : lines_below(report, test)) text += "      " + line + "\n";
  }
  return text + inapplicable_lines(report, topic);
}

Value test_value(const SuiteReport& report, const SuiteTest& test) {
  std::vector<Value> variants;
  variants.reserve(test.variants.size());
  for (const SuiteVariant& variant : test.variants)
    variants.push_back(
        Value::map({{"name", variant.name}, {"state", words_of(variant.state).id}, {"detail", variant.detail}}));
  std::vector<Value::Entry> fields{{"name", test.name},
                                   {"topic", test.topic},
                                   {"title", test.title},
                                   {"state", words_of(test.state()).id},
                                   {"variants", Value::list(std::move(variants))}};
  if (const auto& failure = test.failure) {
    fields.emplace_back("failure", Value::map({{"test", failure->name},
                                               {"finding", failure->finding},
                                               {"sentence", failure->sentence},
                                               {"repro", failure->command},
                                               {"run", report.directory + "/" + failure->directory},
                                               {"repeats", static_cast<std::int64_t>(failure->repeats)},
                                               {"recurred", static_cast<std::int64_t>(failure->recurrences)}}));
  }
  return Value::map(std::move(fields));
}

std::string junit_result(const SuiteReport& report, const SuiteTest& test) {
  if (test.failure && test.state() == SuiteState::failed)
    return fmt::format(R"(<failure message="{}">{}</failure>)", xml(spoken(test.failure->sentence)),
                       xml(join(failure_lines(report, test, *test.failure), "\n")));
  std::vector<std::string> lines = unplayed_lines(test);
  if (lines.empty() || test.state() <= SuiteState::passed) lines.insert(lines.begin(), test.note());
  if (test.state() == SuiteState::passed) return "<system-out>" + xml(join(lines, "\n")) + "</system-out>";
  return fmt::format(R"(<skipped message="{}"/>)", xml(join(lines, "; ")));
}

}  // namespace

std::string why_no_pass(const SuiteReport& report) {
  if (report.is_interrupted) return "it was interrupted";
  if (!report.harness_error.empty()) return spoken(report.harness_error);
  return report.exit_code() == 1 ? "" : report.why_undecided();
}

std::string render_suite_terminal(const SuiteReport& report, const TerminalStyle& style) {
  const bool has_run = report.count(SuiteState::passed) > 0 || !report.findings.empty();
  std::string text = has_run || report.harness_error.empty() ? test_lines(report, style) : "";
  for (const CampaignFinding& finding : report.findings) {
    const bool has_test = report.best_test_of(finding.id) != nullptr;
    text += fmt::format("{} {}{}: {}\n", has_test ? "finding" : "also seen", finding.id,
                        finding.state == FindingState::known ? ", known" : "",
                        spoken(finding.cause.empty() ? finding.anomaly : finding.cause));
    if (!has_test && !finding.repro.empty()) text += "  " + harmless(finding.repro) + "\n";
  }
  text += fmt::format("{}, in {:.0f} s\n", report.counts_text(), report.seconds);
  if (const std::string reason = why_no_pass(report); !reason.empty()) text += "This is no pass: " + reason + ".\n";
  text += fmt::format("report: {}/index.html\n", harmless(report.directory));
  return style.utf8 ? text : to_ascii(text);
}

std::string render_suite_json(const SuiteReport& report) {
  static const std::map<int, const char*> verdicts{
      {0, "passed"}, {1, "failed"}, {2, "unknown"}, {3, "broken"}, {130, "interrupted"}};
  std::vector<Value> tests, found;
  tests.reserve(report.tests.size());
  found.reserve(report.findings.size());
  for (const SuiteTest& test : report.tests) tests.push_back(test_value(report, test));
  for (const CampaignFinding& finding : report.findings) {
    found.push_back(Value::map({{"id", finding.id},
                                {"class", finding.anomaly},
                                {"cause", finding.cause},
                                {"known", finding.state == FindingState::known},
                                {"repro", finding.repro}}));
  }
  const std::string reason = why_no_pass(report);
  return to_json(Value::map({{"schema", 1},
                             {"verdict", verdicts.at(report.exit_code())},
                             {"exit_code", report.exit_code()},
                             {"reason", reason.empty() ? report.counts_text() : reason},
                             {"system", report.system},
                             {"directory", report.directory},
                             {"seed", static_cast<std::int64_t>(report.seed)},
                             {"seconds", report.seconds},
                             {"tests", Value::list(std::move(tests))},
                             {"findings", Value::list(std::move(found))}})) +
         "\n";
}

std::string render_suite_junit(const SuiteReport& report) {
  const std::string system = xml(outside(report.system));
  std::string cases;
  const auto add_case = [&](std::string_view topic, std::string_view name, const std::string& result) {
    cases += fmt::format("    <testcase classname=\"{}.{}\" name=\"{}\">{}</testcase>\n", system, xml(topic), xml(name),
                         result);
  };
  for (const SuiteTest& test : report.tests) add_case(test.topic, test.name, junit_result(report, test));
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
                     system, report.tests.size() + errors, failures, errors, skipped, report.seconds, cases);
}

}  // namespace faultline::reports
