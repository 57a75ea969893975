// The parts of a campaign's report that are written in several files.
#pragma once

#include <faultline/campaign_report.hpp>

#include "campaign_words.hpp"
#include "html/html_parts.hpp"

namespace faultline::reports {

inline void heads(HtmlWriter& html, std::initializer_list<std::string_view> names) {
  html.open("thead").open("tr");
  for (const std::string_view name : names) html.element("th", {{"scope", "col"}}, name);
  html.close("tr").close("thead");
}

inline void open_section(HtmlWriter& html, std::string_view title) { html.open("section").element("h2", {}, title); }

inline void open_table(HtmlWriter& html, std::string_view kind = {}) {
  html.open("div", {{"class", "table"}, {"tabindex", "0"}});
  kind.empty() ? html.open("table") : html.open("table", {{"class", std::string(kind)}});
}

inline void close_table(HtmlWriter& html) { html.close("tbody").close("table").close("div"); }

// One row for each finding of a hunt.
void write_findings_overview(HtmlWriter& html, const CampaignReport& report);
// The details of the findings of one group.
void write_campaign_findings(HtmlWriter& html, const CampaignReport& report, FindingGroup group);
// A [[known]] table for each finding that has none.
std::vector<std::string> known_table_lines(const std::vector<CampaignFinding>& findings);
void write_known_tables(HtmlWriter& html, const std::vector<CampaignFinding>& findings);

}  // namespace faultline::reports
