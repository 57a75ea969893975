// What is new, fixed and unchanged since the night before, or since a suite's baseline, in each format. Pure.
#pragma once

#include <faultline/report.hpp>
#include <faultline/value.hpp>

#include "reports/campaign_report.hpp"

namespace faultline::reports {

struct ChangeRow {
  std::string_view glyph, tone, label;  // "✗", "bad", "New"
  std::string text;
  // The text without the titles of findings, for where they stand beside it. It is empty if the row says nothing there.
  std::string brief = {};
};

// It has no rows if there is nothing to compare with.
struct Changes {
  std::string heading = {};  // "Since 2027-01-01 02:17 UTC · commit 3f2a91c07d1e"
  std::vector<ChangeRow> rows = {};
};

// The titles of the findings that are new, that the earlier result had too, and that only it had.
struct ComparedFindings {
  std::vector<std::string> fresh = {}, old = {}, unseen = {};
};

Changes changes_with(const std::optional<Comparison>& tests, const ComparedFindings& findings);
Changes changes_of(const CampaignReport& report);

// "The server now refuses a step of 2 tests"
std::string refusal_headline(const std::vector<RefusedTest>& tests);
// "The test removed-voter passed before. Now n4 could not join: …"; it is escaped.
std::string refusal_sentence(const RefusedTest& test);
std::string refusal_annotation(const RefusedTest& test);
// Empty without an earlier night.
std::vector<RefusedTest> refused_tests(const CampaignReport& report);

// "2027-01-01 02:17 UTC · commit 3f2a91c07d1e", as far as they are known.
std::string date_and_commit(const std::string& utc, const std::string& commit);

std::string changes_for_terminal(const Changes& changes, const TerminalStyle& style);
std::string changes_for_markdown(const Changes& changes);
Value comparison_value(const Comparison& tests);

}  // namespace faultline::reports
