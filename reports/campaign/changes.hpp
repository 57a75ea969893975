// What is new, fixed and unchanged since the night before, or since a suite's baseline, in each format. Pure.
#pragma once

#include <faultline/campaign_report.hpp>
#include <faultline/value.hpp>

namespace faultline::reports {

struct ChangeRow {
  std::string_view glyph, tone, label;  // "✗", "bad", "New"
  std::string text;
};

// It has no rows if there is nothing to compare with.
struct Changes {
  std::string heading = {};  // "Since 2027-01-01 02:17 UTC · commit 3f2a91c07d1e"
  std::vector<ChangeRow> rows = {};
};

Changes changes_of(const std::optional<Comparison>& tests, const std::vector<CampaignFinding>& findings,
                   const std::vector<CampaignGone>& gone = {});
inline Changes changes_of(const CampaignReport& report) {
  return changes_of(report.comparison, report.findings, report.gone);
}

// "2027-01-01 02:17 UTC · commit 3f2a91c07d1e", as far as they are known.
std::string date_and_commit(const std::string& utc, const std::string& commit);

std::string changes_for_terminal(const Changes& changes);
std::string changes_for_markdown(const Changes& changes);
Value comparison_value(const Comparison& tests);

}  // namespace faultline::reports
