// What raft_situation_lines.hpp says, for each target of a campaign or hunt whose messages were read. Pure.
#pragma once

#include "raft_situation_lines.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::reports {

std::vector<std::string> raft_situations_lines(const CampaignReport& report);
// A map by target.
Value raft_situations_value(const CampaignReport& report);
std::string raft_situations_markdown(const CampaignReport& report);
void write_raft_situations(HtmlWriter& html, const CampaignReport& report);

}  // namespace faultline::reports
