// The findings on a campaign's page: their overview, their details, and the tables that accept them.
#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

#include <faultline/formats.hpp>

#include "campaign_parts.hpp"
#include "campaign_words.hpp"
#include "history/base/phrases.hpp"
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

// A browser would break a line at the hyphen of "stale-read".
void write_whole_words(HtmlWriter& html, const std::string& text) {
  html.open("bdi");
  std::string_view space;
  for (const std::string& word : split(text, ' ')) {
    html.text(std::exchange(space, " "));
    if (word.find('-') == std::string::npos) {
      html.text(word);
    } else {
      html.element("span", {{"class", "whole"}}, word);
    }
  }
  html.close("bdi");
}

// A narrow page has no heads of columns, and shows the label instead.
void write_overview_cell(HtmlWriter& html, const char* label, const std::string& text) {
  html.open("td", {{"data-label", label}});
  write_whole_words(html, text);
  html.close("td");
}

void write_overview_row(HtmlWriter& html, const CampaignFinding& f) {
  html.open("tr").open("th", {{"scope", "row"}}).open("a", {{"href", "#" + anchor_of(f)}});
  write_whole_words(html, cause_text(f.cause, f.anomaly));
  html.close("a");
  if (const MatchedIssue issue = matched_issue(f); issue.name.empty()) {
    html.element("div", {{"class", "state " + std::string(state_word(f.state))}}, state_text(f)).close("th");
    write_overview_cell(html, "what happened", outside(f.sentence, 400));
    write_overview_cell(html, "faults", f.schedule.empty() ? "see its report" : spoken(f.schedule));
  } else {
    if (f.state != FindingState::fresh) html.element("div", {{"class", "state"}}, state_text(f));
    html.close("th");
    write_overview_cell(html, "matches", outside(issue.name));
    write_overview_cell(html, "release", outside(issue.fix));
  }
  std::string rate = rate_text(f);
  if (!f.common_settings.empty()) rate += "; always with " + with_commas(f.common_settings);
  write_overview_cell(html, "seen", rate);
  html.close("tr").line_break();
}

void write_overview_table(HtmlWriter& html, const CampaignReport& report, bool of_known_issues) {
  const auto belongs = [&](const CampaignFinding& f) { return matched_issue(f).name.empty() != of_known_issues; };
  if (std::ranges::none_of(report.findings, belongs)) return;
  open_table(html, "overview");
  if (of_known_issues) {
    html.element("caption", {}, "Known issues of this release");
    heads(html, {"finding", "matches", "release", "seen"});
  } else {
    heads(html, {"finding", "what happened", "faults", "seen"});
  }
  html.open("tbody");
  std::size_t shown = 0;
  for (const CampaignFinding& f : report.findings) {
    if (belongs(f) && shown++ < most_drawn_findings) write_overview_row(html, f);
  }
  close_table(html);
}

std::string_view heading_of(FindingGroup group) {
  if (group == FindingGroup::matched) return "Failures that match a known issue";
  return group == FindingGroup::accepted ? "Known failures" : "Failures";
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
  if (f.is_regression)
    html.element("p", {}, "This cause is known, but is not expected in these tests, which kept failing when repeated.");
  for (const std::string& cause : f.only_with)
    html.open("p").text("Seen only together with this failure of a node: ").value(outside(cause)).close("p");
  if (!f.schedule.empty()) html.open("p").text("Faults: ").value(spoken(f.schedule)).close("p");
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
  write_overview_table(html, report, false);
  write_overview_table(html, report, true);
}

void write_campaign_findings(HtmlWriter& html, const CampaignReport& report, FindingGroup group) {
  std::size_t count = 0;
  for (const CampaignFinding& f : report.findings) count += group_of(f) == group ? 1 : 0;
  if (count == 0) return;
  open_section(html, fmt::format("{} ({})", heading_of(group), count));
  std::size_t shown = 0;
  for (const CampaignFinding& f : report.findings) {
    if (group_of(f) == group && shown++ < most_drawn_findings) write_finding(html, report, f);
  }
  if (count > most_drawn_findings)
    html.element("p", {}, fmt::format("and {} more in campaign.json", count - most_drawn_findings));
  html.close("section").line_break();
}

// A string in JSON is one in TOML too.
std::vector<std::string> known_table_lines(const std::vector<CampaignFinding>& findings) {
  const auto line = [](const char* key, const std::string& text) { return key + (" = " + to_json(Value(text))); };
  std::vector<std::string> lines;
  std::size_t count = 0;
  for (const CampaignFinding& f : findings) {
    if (!f.why.empty() || ++count > most_drawn_findings) continue;
    lines.insert(lines.end(), {"[[known]]", line("target", f.target)});
    lines.push_back(f.cause.empty() ? line("class", f.anomaly) : line("cause", f.cause));
    if (f.cause.empty() && f.is_of_nodes) lines.push_back(line("signature", f.shape));
    if (!f.tests.empty()) lines.push_back("tests = [\"" + join(f.tests, "\", \"") + "\"]");
    lines.insert(lines.end(), {"until = YYYY-MM-DD", line("why", ""), ""});
  }
  return lines;
}

void write_known_tables(HtmlWriter& html, const std::vector<CampaignFinding>& findings) {
  const std::vector<std::string> lines = known_table_lines(findings);
  if (lines.empty()) return;
  html.open("details").element("summary", {}, "Accept a failure as known");
  html.element("p", {},
               "Add its table to the campaign file, and fill in the last two lines. Two bugs can share a cause, so "
               "keep `tests`, if the table has it: the same cause in another test then counts as new.");
  html.open("pre");
  for (const std::string& text : lines) html.text(text).line_break();
  html.close("pre").close("details").line_break();
}

}  // namespace faultline::reports
