// The findings on a campaign's page: their overview, their details, and the tables that accept them.
#include <fmt/format.h>

#include <sstream>

#include <faultline/formats.hpp>

#include "campaign_parts.hpp"
#include "campaign_words.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::size_t most_drawn_findings = 200;

// The paths were read from files, and must not lead out of the campaign.
bool is_relative_link(const std::string& path) {
  return !path.empty() && path.find_first_of(":\\") == std::string::npos && !path.starts_with('/');
}

std::string anchor_of(const CampaignFinding& f) { return fmt::format("{}-{}", state_word(f.state), f.id); }

void write_run_link(HtmlWriter& html, const CampaignFinding& f, const std::string& run) {
  const auto page = f.run_pages.find(run);
  if (page != f.run_pages.end() && is_relative_link(page->second)) {
    html.value_element("a", {{"href", page->second}}, outside(run));
  } else {
    html.value_element("code", {}, outside(run));
  }
}

void write_overview_row(HtmlWriter& html, const CampaignFinding& f) {
  html.open("tr").open("th", {{"scope", "row"}});
  html.value_element("a", {{"href", "#" + anchor_of(f)}}, cause_text(f.cause, f.anomaly)).close("th");
  html.element("td", {{"class", "state " + std::string(state_word(f.state))}}, state_word(f.state));
  std::string rate = rate_text(f);
  if (!f.common_settings.empty()) rate += "; always with " + with_commas(f.common_settings);
  html.value_element("td", {}, rate);
  html.value_element("td", {}, f.schedule.empty() ? "see its report" : spoken(f.schedule));
  html.open("td");
  if (!f.since.empty()) {
    html.value(outside(f.since));
  } else if (!f.run_ids.empty()) {
    write_run_link(html, f, f.run_ids.front());
  }
  html.close("td").close("tr").line_break();
}

void write_finding(HtmlWriter& html, const CampaignReport& report, const CampaignFinding& f) {
  html.open("div", {{"class", "finding"}, {"id", anchor_of(f)}}).open("h3");
  html.element("span", {{"class", "state " + std::string(state_word(f.state))}}, state_text(f)).text(" · ");
  html.value(cause_text(f.cause, f.anomaly))
      .text(" · ")
      .value(outside(f.target))
      .text(" × ")
      .value(outside(f.workload))
      .close("h3");
  html.open("p").value(spoken(f.sentence)).close("p");
  for (const std::string& cause : f.only_with)
    html.open("p").text("Seen only together with this failure of a node: ").value(outside(cause)).close("p");
  std::string mixes;
  for (const std::string& mix : f.mixes) mixes += (mixes.empty() ? "" : "; ") + mix_text(report, mix);
  html.open("p", {{"class", "soft"}})
      .text(rate_text(f))
      .text(report.hunt ? " · found with " : " · under ")
      .value(spoken(mixes))
      .text(f.is_of_nodes ? " · signature: " : " · smallest scenario: ");
  html.value(spoken(f.shape + (f.shrunk.empty() ? "" : " (" + f.shrunk + ")"))).text(" · id ").value(f.id).close("p");
  if (!f.since.empty() && f.state != FindingState::again)
    html.open("p", {{"class", "soft"}}).text("First seen ").value(outside(f.since)).close("p");
  if (!f.why.empty()) {
    html.open("p", {{"class", "soft"}})
        .text(f.state == FindingState::overdue ? "Was accepted until " : "Accepted until ");
    html.value(f.until).text(": ").value(spoken(f.why)).close("p");
  }
  if (!f.first_failing.empty())
    html.open("p").text("First failing version: ").value(outside(f.first_failing)).close("p");
  html.open("ol", {{"class", "commands"}})
      .open("li")
      .open("code", {{"class", "cmd"}})
      .value(spoken(f.repro))
      .close("code");
  if (is_relative_link(f.page)) html.element("a", {{"href", f.page}}, "its report");
  html.close("li").close("ol");
  if (!f.story.empty()) {
    std::vector<std::string> sentences;
    std::istringstream lines(f.story);
    for (std::string line; std::getline(lines, line);) sentences.push_back(line);
    html.open("details").element("summary", {}, "What happened");
    write_sentences(html, sentences, 1);
    html.close("details");
  }
  if (f.run_ids.size() > 1) {
    html.open("details").element("summary", {}, fmt::format("{} of its runs", f.run_ids.size())).open("p");
    for (const std::string& id : f.run_ids) {
      write_run_link(html, f, id);
      html.text(" ");
    }
    html.close("p").close("details");
  }
  html.close("div").line_break();
}

}  // namespace

void write_findings_overview(HtmlWriter& html, const CampaignReport& report) {
  if (report.findings.empty()) return;
  open_table(html, "overview");
  heads(html, {"cause", "state", "seen in", "smallest schedule", "first seen"});
  html.open("tbody");
  for (std::size_t i = 0; i < std::min(report.findings.size(), most_drawn_findings); ++i)
    write_overview_row(html, report.findings[i]);
  close_table(html);
}

void write_campaign_findings(HtmlWriter& html, const CampaignReport& report, bool known) {
  std::size_t count = 0;
  for (const CampaignFinding& f : report.findings) count += (f.state == FindingState::known) == known ? 1 : 0;
  if (count == 0) return;
  open_section(html, fmt::format("{} ({})", known ? "Known failures" : "Failures", count));
  std::size_t shown = 0;
  for (const CampaignFinding& f : report.findings) {
    if ((f.state == FindingState::known) == known && shown++ < most_drawn_findings) write_finding(html, report, f);
  }
  if (count > most_drawn_findings)
    html.element("p", {}, fmt::format("and {} more in campaign.json", count - most_drawn_findings));
  html.close("section").line_break();
}

// A string in JSON is one in TOML too.
void write_known_tables(HtmlWriter& html, const CampaignReport& report) {
  const auto line = [](const char* key, const std::string& text) { return key + (" = " + to_json(Value(text))); };
  std::vector<std::string> lines;
  std::size_t count = 0;
  for (const CampaignFinding& f : report.findings) {
    if (!f.why.empty() || ++count > most_drawn_findings) continue;
    lines.insert(lines.end(), {"[[known]]", line("target", f.target)});
    lines.push_back(f.cause.empty() ? line("class", f.anomaly) : line("cause", f.cause));
    if (f.cause.empty() && f.is_of_nodes) lines.push_back(line("signature", f.shape));
    lines.insert(lines.end(), {"until = YYYY-MM-DD", line("why", ""), ""});
  }
  if (lines.empty()) return;
  html.open("details").element("summary", {}, "Accept a failure as known");
  html.element(
      "p", {},
      "Add its table to the campaign file, and fill in the last two lines. Two bugs can share a cause, so this page "
      "keeps showing the rate and the runs of a finding that is accepted.");
  html.open("pre");
  for (const std::string& text : lines) html.text(text).line_break();
  html.close("pre").close("details").line_break();
}

}  // namespace faultline::reports
