// The parts of a campaign's report that are written in several files.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "campaign_page.hpp"
#include "campaign_words.hpp"
#include "changes.hpp"
#include "html/html_writer.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::reports {

// campaign_tables.cpp

// An item of a <dl>.
void write_fact(HtmlWriter& html, std::string_view label, std::string_view value);

// Its texts are escaped. On a narrow screen each row becomes a block, in which the heads label the cells.
struct TextTable {
  std::vector<std::string> heads;
  std::vector<std::vector<std::string>> rows = {};
};
// They write nothing for a table without rows.
void write_text_table(HtmlWriter& html, const TextTable& table);
void write_table_card(HtmlWriter& html, std::string title, const TextTable& table);

void write_changes_card(HtmlWriter& html, const Changes& changes);
void write_run_notes(HtmlWriter& html, std::string title, const std::vector<CampaignRunNote>& notes);
void write_canaries(HtmlWriter& html, const CampaignReport& report);
void write_matrix(HtmlWriter& html, const CampaignReport& report);
void write_slowest_checks(HtmlWriter& html, const CampaignReport& report);
void write_campaign_coverage(HtmlWriter& html, const CampaignReport& report);
void write_campaign_facts(HtmlWriter& html, const CampaignReport& report);

// campaign_findings.cpp

std::string anchor_of(const CampaignFinding& finding);
std::string_view tone_of(const CampaignFinding& finding);
// "new", "accepted until 2027-02-01"
std::string status_text(const CampaignFinding& finding);
bool has_several_targets(const CampaignReport& report);
// The finding that the page opens with: a new one if there is one. Null if all are accepted.
const CampaignFinding* leading_finding(const CampaignReport& report);

void write_finding_card(HtmlWriter& html, const CampaignReport& report, const CampaignFinding& finding,
                        const CampaignExtras& extras);
// The findings other than the leading one: a line for each, and a card for each.
void write_other_finding_links(HtmlWriter& html, const CampaignReport& report);
void write_other_finding_cards(HtmlWriter& html, const CampaignReport& report, const CampaignExtras& extras);
void write_unseen_findings(HtmlWriter& html, const CampaignReport& report);
// A [[known]] table for each finding that has none.
std::vector<std::string> known_table_lines(const std::vector<CampaignFinding>& findings);
void write_known_tables(HtmlWriter& html, const std::vector<CampaignFinding>& findings);

// campaign_nights.cpp

// They write nothing without earlier nights.
void write_last_nights(HtmlWriter& html, const CampaignReport& report, std::span<const FindingTrend> trends);
void write_night_counts(HtmlWriter& html, const CampaignReport& report);

// campaign_tested.cpp
void write_tested_card(HtmlWriter& html, const CampaignReport& report);
// The checks, and below them what was not tested.
void write_checks_cards(HtmlWriter& html, const CampaignReport& report);

}  // namespace faultline::reports
