#include "changes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "screen.hpp"
#include "text/annotation_lines.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// "2 tests fail: figure-8, late-vote"; empty without names.
std::string counted_names(std::vector<std::string> names, std::string_view one, std::string_view several,
                          std::string_view separator = ", ") {
  constexpr std::size_t most_names = 12;
  if (names.empty()) return {};
  const std::size_t count = names.size();
  if (count > most_names) {
    names.resize(most_names);
    names.push_back(fmt::format("and {} more", count - most_names));
  }
  return fmt::format("{}: {}", counted(count, one, several), harmless(join(names, separator)));
}

std::string counted_titles(const std::vector<std::string>& titles) {
  return counted_names(titles, "finding", "findings", " · ");
}

std::string clauses_or_nothing(std::vector<std::string> clauses) {
  std::erase(clauses, "");
  return clauses.empty() ? "nothing" : join(clauses, "; ");
}

// "2 tests end at an error of the server: a, b (ERROR)", with the first one's error; empty without such tests.
std::string refusals_text(const Comparison& tests, bool are_new) {
  std::vector<std::string> names;
  std::string error;
  for (const RefusedTest& test : tests.refused) {
    if (test.is_new != are_new) continue;
    if (names.empty()) error = " (" + spoken(test.step) + ")";
    names.push_back(test.name);
  }
  return counted_names(names, "test ends at an error of the server", "tests end at an error of the server") + error;
}

std::vector<std::string> without_refused(std::vector<std::string> names, const Comparison& tests) {
  for (const RefusedTest& test : tests.refused) std::erase(names, test.name);
  return names;
}

}  // namespace

Changes changes_with(const std::optional<Comparison>& tests, const ComparedFindings& findings) {
  if (!tests) return {};
  const std::string earlier = date_and_commit(tests->earlier_utc, tests->earlier_commit);
  Changes changes{.heading = "Since " + (earlier.empty() ? "the baseline" : earlier)};
  const bool has_news = !findings.fresh.empty() || !tests->newly_failing.empty();
  const std::string refused = refusals_text(*tests, /*are_new=*/true);
  const std::string failing = counted_names(without_refused(tests->newly_failing, *tests), "test fails", "tests fail");
  const std::string fresh = findings.fresh.empty() ? "" : counted(findings.fresh.size(), "finding");
  changes.rows.push_back({has_news ? "✗" : "–", has_news ? "bad" : "untested", "New",
                          clauses_or_nothing({failing, counted_titles(findings.fresh), refused}),
                          clauses_or_nothing({failing, fresh, refused})});
  if (const std::string still = refusals_text(*tests, /*are_new=*/false); !still.empty())
    changes.rows.push_back({"✗", "bad", "Still refused", still, still});
  const std::string fixed = counted_names(tests->fixed, "test passes now", "tests pass now");
  changes.rows.push_back(
      {fixed.empty() ? "–" : "✓", fixed.empty() ? "untested" : "good", "Fixed", clauses_or_nothing({fixed}), fixed});
  const std::string passing =
      tests->still_passing == 0 ? "" : counted(tests->still_passing, "test passes", "tests pass");
  changes.rows.push_back({"–", "untested", "Unchanged",
                          clauses_or_nothing({passing,
                                              counted_names(without_refused(tests->still_failing, *tests),
                                                            "test has a finding", "tests have a finding"),
                                              counted_titles(findings.old)})});
  const auto add_open_row = [&changes](std::string_view label, const std::string& text) {
    if (!text.empty()) changes.rows.push_back({"?", "unknown", label, text, text});
  };
  add_open_row("Accepted", counted_names(tests->accepted, "test that passed fails with a known finding",
                                         "tests that passed fail with a known finding"));
  add_open_row("Not confirmed", counted_names(tests->unconfirmed, "test that passed has met a finding",
                                              "tests that passed have met a finding"));
  add_open_row("No earlier result",
               counted_names(tests->failing_without_earlier_result, "test has a finding", "tests have a finding"));
  add_open_row("No result now", counted_names(tests->no_longer_tested, "test that passed", "tests that passed"));
  add_open_row("Not seen again", counted_titles(findings.unseen));
  return changes;
}

Changes changes_of(const CampaignReport& report) {
  ComparedFindings findings;
  for (const CampaignFinding& finding : report.findings)
    (finding.state == FindingState::fresh ? findings.fresh : findings.old).push_back(finding_title(finding));
  for (const CampaignGone& finding : report.gone)
    findings.unseen.push_back(distinct_title(finding.example.detector, finding.example.cause));
  return changes_with(report.comparison, findings);
}

std::string refusal_headline(const std::vector<RefusedTest>& tests) {
  const bool has_new = std::ranges::any_of(tests, &RefusedTest::is_new);
  return fmt::format("The server {} refuses a step of {}", has_new ? "now" : "still", counted(tests.size(), "test"));
}

std::string refusal_sentence(const RefusedTest& test) {
  return fmt::format("The test {} passed before. Now {}", outside(test.name), spoken(test.step));
}

std::string refusal_annotation(const RefusedTest& test) {
  return annotation_line("error", "The server refuses a step of " + test.name, refusal_sentence(test));
}

std::vector<RefusedTest> refused_tests(const CampaignReport& report) {
  return report.comparison ? report.comparison->refused : std::vector<RefusedTest>();
}

std::string date_and_commit(const std::string& utc, const std::string& commit) {
  constexpr std::size_t up_to_minutes = 16;
  std::vector<std::string> parts;
  if (!utc.empty()) parts.push_back(outside(utc.substr(0, up_to_minutes)) + " UTC");
  if (!commit.empty()) parts.push_back("commit " + outside(commit));
  return join(parts, " · ");
}

std::string changes_for_terminal(const Changes& changes, const TerminalStyle& style) {
  std::string text = changes.rows.empty() ? "" : changes.heading + "\n";
  for (const ChangeRow& row : changes.rows) {
    const std::string& words = style.verbose ? row.text : row.brief;
    if (!words.empty()) text += fmt::format("{} {}: {}\n", painted_mark(row.glyph, style), row.label, words);
  }
  return text;
}

std::string changes_for_markdown(const Changes& changes) {
  std::string text = changes.rows.empty() ? "" : "\n" + prose(changes.heading) + ":\n\n";
  for (const ChangeRow& row : changes.rows) {
    if (!row.brief.empty()) text += fmt::format("- **{}:** {}\n", row.label, prose(row.brief));
  }
  return text;
}

Value comparison_value(const Comparison& tests) {
  const auto list = [](const std::vector<std::string>& names) { return Value::list({names.begin(), names.end()}); };
  std::vector<Value::Entry> errors;
  errors.reserve(tests.refused.size());
  for (const RefusedTest& test : tests.refused) errors.emplace_back(test.name, test.step);
  return Value::map({{"utc", tests.earlier_utc},
                     {"commit", tests.earlier_commit},
                     {"new", list(tests.newly_failing)},
                     {"fixed", list(tests.fixed)},
                     {"still_failing", list(tests.still_failing)},
                     {"still_passing", static_cast<std::int64_t>(tests.still_passing)},
                     {"refused", Value::map(std::move(errors))},
                     {"accepted", list(tests.accepted)},
                     {"unconfirmed", list(tests.unconfirmed)},
                     {"no_earlier_result", list(tests.failing_without_earlier_result)},
                     {"no_result_now", list(tests.no_longer_tested)}});
}

}  // namespace faultline::reports
