// index.html of a campaign or hunt. Its first screen says what has changed since the night before: the first new
// finding, with its picture and its command, beside what was tested, and then each finding over the last nights.
#include "campaign_page.hpp"

#include <algorithm>
#include <string>

#include "campaign_parts.hpp"
#include "finding_title.hpp"
#include "html/frame.hpp"
#include "html_overview.hpp"
#include "target_comparison.hpp"
#include "text/tested_programs.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr const char* campaign_rules = R"css(
.nights>li{display:grid;grid-template-columns:minmax(0,1fr) 270px minmax(0,19em);gap:2px 18px;align-items:center}
.amounts small{flex-basis:100%}
.nights small{color:var(--tone)}
.nights a{text-decoration:none}
.nights a:hover{text-decoration:underline}
.matrix>li{display:grid;grid-template-columns:minmax(0,16em) minmax(0,1fr)}
.cells{display:grid;grid-template-columns:repeat(auto-fill,minmax(150px,1fr));gap:4px}
.cell{display:grid;align-content:space-between;padding:2px 8px;border:1px solid var(--line);border-radius:4px}
.cell b{color:var(--tone);white-space:pre-wrap}
.cell.bad{background:var(--bad-fill)}
.cell.known{--tone:var(--unknown)}
.cell.planted{--tone:var(--fault)}
.stacking :is(td,th){overflow-wrap:break-word}
.stacking tbody th{overflow-wrap:anywhere;min-width:9em}
@media (max-width:800px){
.nights>li,.matrix>li{grid-template-columns:minmax(0,1fr)}
.stacking{table-layout:fixed}
.stacking thead{display:none}
.stacking tr{display:flex;flex-wrap:wrap;gap:0 14px;padding:6px 0;border-top:1px solid var(--faint)}
.stacking :is(td,th){display:block;min-width:0;border:0;padding:1px 0}
.stacking tbody th{flex-basis:100%}
.stacking td::before{content:attr(data-label) ": ";color:var(--soft)}
.stacking td:has(bdi:empty){display:none}
}
)css";

std::string since_last_night(const CampaignReport& report, const CampaignFinding& finding,
                             const CampaignExtras& extras) {
  if (finding.state == FindingState::again)
    return " It was first seen on " + outside(finding.since.substr(0, 10)) + ".";
  if (finding.state == FindingState::overdue) return " It was accepted only until " + outside(finding.until) + ".";
  if (finding.clean_nights > 0) return " It is back after " + counted(finding.clean_nights, "clean night") + ".";
  if (report.nights.empty()) return {};
  const auto trend = std::ranges::find(extras.trends, finding.id, &FindingTrend::id);
  if (trend != extras.trends.end() && trend->nights.size() > 1 &&
      trend->nights.end()[-2] == FindingTrend::Night::not_tested)
    return " It was not tested the night before.";
  const std::string& commit = report.nights.back().commit;
  return " It was not seen the night before" + (commit.empty() ? "" : ", at commit " + outside(commit, 40)) + ".";
}

std::string campaign_page_sentence(const CampaignReport& report, const CampaignExtras& extras) {
  const CampaignFinding* leading = leading_finding(report);
  const std::vector<RefusedTest> refused = refused_tests(report);
  if (leading == nullptr) return refused.empty() ? brief_campaign_sentence(report) : refusal_sentence(refused.front());
  return finding_title(*leading) + "." + since_last_night(report, *leading, extras);
}

void write_campaign_summary(HtmlWriter& html, const CampaignReport& report, const CampaignExtras& extras) {
  const CampaignFinding* leading = leading_finding(report);
  const bool has_missed_canary = campaign_counts(report).canaries_missed > 0;
  const PageContent news = [&](HtmlWriter& column) {
    if (leading != nullptr) write_finding_card(column, report, *leading, extras);
    if (has_missed_canary) write_canaries(column, report);
    if (leading != nullptr) return;
    write_run_notes(column, "Broken runs", report.broken);
    write_checks_cards(column, report);
  };
  const PageContent tested = [&](HtmlWriter& column) {
    write_tested_card(column, report);
    // With earlier nights, each finding has its row below.
    if (extras.trends.empty() || campaign_counts(report).fresh > 1) write_other_finding_links(column, report);
  };
  // Without anything to fix, the last nights are the news.
  const bool is_quiet = leading == nullptr && campaign_exit_code(report) == 0;
  const bool has_only_refusals = leading == nullptr && !refused_tests(report).empty();
  if (has_only_refusals) write_changes_card(html, changes_of(report));
  // Targets with the same runs are there to be compared. Otherwise a finding comes first.
  const auto has_same_runs = [&](const ComparedTarget& one) { return one.cells == report.targets.front().cells; };
  const bool opens_with_targets = std::ranges::all_of(report.targets, has_same_runs);
  if (opens_with_targets) write_comparison(html, report);
  if (is_quiet) write_last_nights(html, report, extras.trends);
  write_columns(html, ColumnWidths::wide_and_narrow, news, tested);
  if (!opens_with_targets) write_comparison(html, report);
  if (!is_quiet) write_last_nights(html, report, extras.trends);
  if (!has_only_refusals) write_changes_card(html, changes_of(report));
  if (leading != nullptr) write_checks_cards(html, report);
}

void write_runs_tab(HtmlWriter& html, const CampaignReport& report) {
  write_card(html, {}, [&report](HtmlWriter& card) { card.element("p", {}, campaign_sentence(report)); });
  if (leading_finding(report) != nullptr) write_run_notes(html, "Broken runs", report.broken);
  write_matrix(html, report);
  if (campaign_counts(report).canaries_missed == 0) write_canaries(html, report);
  write_run_notes(html, "Runs without a verdict", report.unknowns);
  write_run_notes(html, "Runs that were retried", report.retried);
  write_night_counts(html, report);
  write_slowest_checks(html, report);
}

// The tab also lists the earlier and the known findings that did not come.
const char* findings_tab_title(const CampaignReport& report) {
  const bool has_leading = leading_finding(report) != nullptr;
  if (report.findings.size() == (has_leading ? 1 : 0)) return "Not seen this time";
  return has_leading ? "Other findings" : "Known findings";
}

}  // namespace

std::string render_campaign_page(const CampaignReport& report, const CampaignExtras& extras) {
  const PageContent findings_tab = [&](HtmlWriter& html) {
    write_other_finding_cards(html, report, extras);
    write_unseen_findings(html, report);
  };
  const PageContent configuration = [&report](HtmlWriter& html) {
    write_card(html, {}, [&report](HtmlWriter& card) {
      write_campaign_facts(card, report);
      write_known_tables(card, report.findings);
    });
  };
  const std::string headline = campaign_headline(report), name = outside(report.name),
                    programs = tested_programs(report);
  return render_page(
      {.title = headline + " · " + outside(report.name, 40),
       .subject = {name, programs == name ? "" : programs, report.hunt ? "hunt" : "campaign",
                   report.shard.empty() ? "" : "shard " + outside(report.shard),
                   date_and_commit(report.utc, report.commit), time_text(report.seconds)},
       .tone = verdict_tone(report),
       .verdict = headline,
       .sentence = plain_sentence(campaign_page_sentence(report, extras)),
       .tabs = {{"summary", "Summary", [&](HtmlWriter& html) { write_campaign_summary(html, report, extras); }},
                {"findings", findings_tab_title(report), findings_tab},
                {"runs", "Runs", [&report](HtmlWriter& html) { write_runs_tab(html, report); }},
                {"coverage", "Coverage", [&report](HtmlWriter& html) { write_campaign_coverage(html, report); }},
                {"configuration", "Configuration", configuration}},
       .css = overview_style() + (campaign_rules + 1)});
}

}  // namespace faultline::reports
