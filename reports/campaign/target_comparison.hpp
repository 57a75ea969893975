// The comparison of a campaign's targets: one table, and what can be concluded from it. Pure.
#pragma once

#include <span>

#include "campaign_parts.hpp"

namespace faultline::reports {

// Whether the first times tend to be shorter than the second ones, beyond what chance would give once in twenty
// campaigns that make so many comparisons. This is the test of Mann and Whitney.
bool are_shorter(std::span<const Duration> first, std::span<const Duration> second, std::size_t comparisons = 1);

// All of these are empty unless the report has several targets.

TextTable comparison_table(const CampaignReport& report);
// "fast fails over faster than slow: … Neither has a finding."
std::string comparison_sentence(const CampaignReport& report);
void write_comparison(HtmlWriter& html, const CampaignReport& report);
std::string comparison_for_markdown(const CampaignReport& report);

}  // namespace faultline::reports
