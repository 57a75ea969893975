#include "changes.hpp"

#include <fmt/format.h>

#include "campaign_words.hpp"
#include "history/base/phrases.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// "2 tests fail: figure-8, late-vote"; empty without names.
std::string counted_names(std::vector<std::string> names, std::string_view one, std::string_view several) {
  constexpr std::size_t most_names = 12;
  if (names.empty()) return {};
  const std::size_t count = names.size();
  if (count > most_names) {
    names.resize(most_names);
    names.emplace_back("…");
  }
  return fmt::format("{} {}: {}", count, count == 1 ? one : several, with_commas(names));
}

std::string clauses_or_nothing(std::vector<std::string> clauses) {
  std::erase(clauses, "");
  return clauses.empty() ? "nothing" : join(clauses, "; ");
}

}  // namespace

Changes changes_of(const std::optional<Comparison>& tests, const std::vector<CampaignFinding>& findings,
                   const std::vector<CampaignGone>& gone) {
  if (!tests) return {};
  std::vector<std::string> fresh, old, unseen;
  for (const CampaignFinding& finding : findings)
    (finding.state == FindingState::fresh ? fresh : old).push_back(cause_text(finding.cause, finding.anomaly));
  unseen.reserve(gone.size());
  for (const CampaignGone& finding : gone) unseen.push_back(cause_text(finding.cause, finding.anomaly));

  const std::string earlier = date_and_commit(tests->earlier_utc, tests->earlier_commit);
  Changes changes{.heading = "Since " + (earlier.empty() ? "the baseline" : earlier)};
  const bool has_news = !fresh.empty() || !tests->newly_failing.empty();
  changes.rows.push_back({has_news ? "✗" : "–", has_news ? "bad" : "untested", "New",
                          clauses_or_nothing({counted_names(tests->newly_failing, "test fails", "tests fail"),
                                              counted_names(fresh, "finding", "findings")})});
  changes.rows.push_back({tests->fixed.empty() ? "–" : "✓", tests->fixed.empty() ? "untested" : "good", "Fixed",
                          clauses_or_nothing({counted_names(tests->fixed, "test passes now", "tests pass now")})});
  const std::string passing =
      tests->still_passing == 0 ? "" : counted(tests->still_passing, "test passes", "tests pass");
  changes.rows.push_back(
      {"–", "untested", "Unchanged",
       clauses_or_nothing({passing, counted_names(tests->still_failing, "test has a finding", "tests have a finding"),
                           counted_names(old, "finding", "findings")})});
  const auto add_open_row = [&changes](std::string_view label, std::string text) {
    if (!text.empty()) changes.rows.push_back({"?", "unknown", label, std::move(text)});
  };
  add_open_row("Accepted", counted_names(tests->accepted, "test that passed fails with a known finding",
                                         "tests that passed fail with a known finding"));
  add_open_row("Not confirmed", counted_names(tests->unconfirmed, "test that passed has met a finding",
                                              "tests that passed have met a finding"));
  add_open_row("No earlier result",
               counted_names(tests->failing_without_earlier_result, "test has a finding", "tests have a finding"));
  add_open_row("No result now", counted_names(tests->no_longer_tested, "test that passed", "tests that passed"));
  add_open_row("Not seen again", counted_names(unseen, "finding", "findings"));
  return changes;
}

std::string date_and_commit(const std::string& utc, const std::string& commit) {
  constexpr std::size_t up_to_minutes = 16;
  std::vector<std::string> parts;
  if (!utc.empty()) parts.push_back(outside(utc.substr(0, up_to_minutes)) + " UTC");
  if (!commit.empty()) parts.push_back("commit " + outside(commit));
  return join(parts, " · ");
}

std::string changes_for_terminal(const Changes& changes) {
  std::string text = changes.rows.empty() ? "" : changes.heading + "\n";
  for (const ChangeRow& row : changes.rows) text += fmt::format("  {} {}: {}\n", row.glyph, row.label, row.text);
  return text;
}

std::string changes_for_markdown(const Changes& changes) {
  std::string text = changes.rows.empty() ? "" : "\n" + prose(changes.heading) + ":\n\n";
  for (const ChangeRow& row : changes.rows) text += fmt::format("- **{}:** {}\n", row.label, prose(row.text));
  return text;
}

Value comparison_value(const Comparison& tests) {
  const auto list = [](const std::vector<std::string>& names) { return Value::list({names.begin(), names.end()}); };
  return Value::map({{"utc", tests.earlier_utc},
                     {"commit", tests.earlier_commit},
                     {"new", list(tests.newly_failing)},
                     {"fixed", list(tests.fixed)},
                     {"still_failing", list(tests.still_failing)},
                     {"still_passing", static_cast<std::int64_t>(tests.still_passing)},
                     {"accepted", list(tests.accepted)},
                     {"unconfirmed", list(tests.unconfirmed)},
                     {"no_earlier_result", list(tests.failing_without_earlier_result)},
                     {"no_result_now", list(tests.no_longer_tested)}});
}

}  // namespace faultline::reports
