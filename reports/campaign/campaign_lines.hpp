// The statements about a campaign or hunt that its terminal output, job summary and annotations share. They are
// escaped. Pure.
#pragma once

#include <string>
#include <vector>

#include "campaign_words.hpp"
#include "reports/campaign_report.hpp"
#include "screen.hpp"

namespace faultline::reports {

// The new ones first.
std::vector<const CampaignFinding*> findings_in(const CampaignReport& report, FindingGroup group);
// Those that fail the campaign come first, and among them those that match no known issue.
std::vector<const CampaignFinding*> findings_in_order(const CampaignReport& report);
// " (new)", " (still failing since 2026-11-01)". It is empty if there is no earlier result to compare with.
std::string state_suffix(const CampaignReport& report, const CampaignFinding& finding);
// What happened, after which faults, and how often. The command is not among them.
std::vector<std::string> account_lines(const CampaignReport& report, const CampaignFinding& finding);
// The findings that match a known issue of the release, with a line for each issue, and then the accepted ones.
std::vector<MarkedLine> old_finding_lines(const CampaignReport& report);

// "9 checks passed", "2 failed". What was not tested has lines instead of a count.
std::vector<MarkedLine> check_counts(const std::vector<Property>& checks);
// What was not tested, as far as that leaves the verdict as it is.
std::vector<MarkedLine> uncovered_lines(const CampaignReport& report, const std::vector<Property>& checks);
// What broke or was not tested, with its reason. Those that decide the verdict come first.
std::vector<MarkedLine> limit_lines(const CampaignReport& report, const std::vector<Property>& checks);

// `page` is the path of index.html as the user would type it; it may be empty.
std::string campaign_for_terminal(const CampaignReport& report, const std::string& page, const TerminalStyle& style);

}  // namespace faultline::reports
