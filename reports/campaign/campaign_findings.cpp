// The findings on a campaign's page: a card for each, and the tables that accept them.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include <iterator>
#include <span>
#include <utility>

#include <faultline/formats.hpp>

#include "campaign_lines.hpp"
#include "campaign_parts.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "html/frame.hpp"
#include "html_overview.hpp"
#include "steps/finding_pictures.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::size_t most_drawn_findings = 200;

std::vector<const CampaignFinding*> other_findings(const CampaignReport& report) {
  std::vector<const CampaignFinding*> others = findings_in_order(report);
  std::erase(others, leading_finding(report));
  return others;
}

void write_runs_of_finding(HtmlWriter& html, const CampaignFinding& finding) {
  if (finding.run_ids.size() < 2) return;
  html.open("p");
  for (const std::string& run : finding.run_ids) {
    const auto page = finding.run_pages.find(run);
    if (page != finding.run_pages.end() && is_relative_link(page->second)) {
      html.value_element("a", {{"href", page->second}}, outside(run));
    } else {
      html.value_element("code", {}, outside(run));
    }
    html.text(" ");
  }
  html.close("p");
}

void write_finding_facts(HtmlWriter& html, const CampaignReport& report, const CampaignFinding& finding) {
  const auto add = [&html](std::string_view label, const std::string& value) {
    if (!value.empty()) write_fact(html, label, spoken(value));
  };
  std::vector<std::string> mixes;
  mixes.reserve(finding.mixes.size());
  for (const std::string& mix : finding.mixes) mixes.push_back(mix_text(report, mix));
  html.open("dl", {{"class", "config"}});
  add("id", finding.id);
  add("cause", cause_text(finding.example.cause, finding.example.detector));
  add("seen", rate_text(finding));
  add("faults", finding.schedule);
  add("target", finding.target);
  add("workload", finding.workload);
  add(report.hunt ? "found with" : "under", join(mixes, "; "));
  add(finding.example.is_of_nodes() ? "signature" : "smallest scenario", finding.shape);
  add("shrunk", finding.shrunk);
  add("tests", with_commas(finding.tests));
  add("first seen", finding.since);
  html.close("dl");
}

// What stands between the sentence and the picture.
std::string circumstances_of(const CampaignReport& report, const CampaignFinding& finding) {
  std::vector<std::string> sentences{account_lines(report, finding).back()};
  if (!finding.common_settings.empty()) sentences.push_back("All had " + with_commas(finding.common_settings) + ".");
  if (finding.state == FindingState::again) sentences.push_back("It is " + state_text(finding) + ".");
  if (finding.state == FindingState::known) sentences.push_back("It is " + status_text(finding) + ".");
  if (!finding.why.empty()) sentences.push_back("The reason given: " + without_full_stop(spoken(finding.why)) + ".");
  if (finding.is_regression)
    sentences.emplace_back(
        "This cause is known, but is not expected in these tests, which kept failing when repeated.");
  for (const std::string& cause : finding.only_with) {
    if (cause != finding.example.cause)
      sentences.push_back("Seen only together with this failure of a node: " + outside(cause) + ".");
  }
  return join(sentences, " ");
}

// Without the run's own picture, the faults and the steps that the campaign has recorded take its place.
void draw_steps_of_finding(HtmlWriter& html, const CampaignFinding& finding, const CampaignExtras& extras) {
  if (extras.pictures.contains(finding.id)) return draw_step_picture(html, extras.pictures.at(finding.id));
  if (!finding.schedule.empty())
    html.value_element("p", {{"class", "advice"}}, "The faults: " + spoken(finding.schedule) + ".");
  draw_step_picture(html, picture_of_story(split(finding.story, '\n')));
}

void write_finding_folds(HtmlWriter& html, const CampaignReport& report, const CampaignFinding& finding,
                         const CampaignExtras& extras) {
  html.open("div", {{"class", "folds"}});
  write_fold(html, "Details", [&](HtmlWriter& fold) { write_finding_facts(fold, report, finding); });
  // A hunt's picture is already that of its smallest run.
  if (!report.hunt && !finding.shrunk.empty() && extras.pictures.contains(finding.id)) {
    write_fold(html, "The steps after shrinking",
               [&finding](HtmlWriter& fold) { draw_step_picture(fold, picture_of_story(split(finding.story, '\n'))); });
  }
  write_fold(html, fmt::format("{} of its runs", finding.run_ids.size()),
             [&finding](HtmlWriter& fold) { write_runs_of_finding(fold, finding); });
  if (is_relative_link(finding.page)) html.element("a", {{"href", finding.page}}, "The whole run");
  html.close("div");
}

}  // namespace

std::string anchor_of(const CampaignFinding& finding) {
  return fmt::format("{}-{}", state_word(finding.state), finding.id);
}

std::string_view tone_of(const CampaignFinding& finding) {
  return finding.state == FindingState::known ? "unknown" : "bad";
}

std::string status_text(const CampaignFinding& finding) {
  if (finding.state == FindingState::known && !finding.example.known_bug.name.empty()) return "a known bug";
  if (finding.state == FindingState::known && !finding.until.empty()) return "accepted until " + outside(finding.until);
  if (finding.state == FindingState::overdue) return "overdue: was accepted until " + outside(finding.until);
  return state_text(finding);
}

bool has_several_targets(const CampaignReport& report) {
  return std::ranges::any_of(report.cells,
                             [&](const CampaignCell& cell) { return cell.target != report.cells.front().target; });
}

const CampaignFinding* leading_finding(const CampaignReport& report) {
  const auto first = std::ranges::min_element(
      report.findings, {}, [](const CampaignFinding& one) { return std::pair(group_of(one), one.state); });
  return first == report.findings.end() || first->state == FindingState::known ? nullptr : &*first;
}

void write_finding_card(HtmlWriter& html, const CampaignReport& report, const CampaignFinding& finding,
                        const CampaignExtras& extras) {
  const std::string target = has_several_targets(report) ? " · " + outside(finding.target) : "";
  write_card(html, {finding_title(finding) + target, tone_of(finding), anchor_of(finding)}, [&](HtmlWriter& card) {
    card.value_element("p", {{"class", "lead"}}, spoken(finding.example.sentence));
    card.value_element("p", {{"class", "advice"}}, circumstances_of(report, finding));
    draw_steps_of_finding(card, finding, extras);
    write_repeat_command(card, report.called_as, finding.repeat, report.folder);
    write_repeat_command(card, report.called_as, finding.repeat_shrunk, report.folder, "with the fewest faults");
    write_finding_folds(card, report, finding, extras);
  });
}

void write_other_finding_links(HtmlWriter& html, const CampaignReport& report) {
  constexpr std::size_t most_links = 12;
  const std::vector<const CampaignFinding*> others = other_findings(report);
  std::vector<FindingLink> links;
  for (const CampaignFinding* finding : std::span(others).first(std::min(others.size(), most_links))) {
    const KnownBug& issue = finding->example.known_bug;
    std::string note = status_text(*finding);
    if (!issue.name.empty()) note += ": " + outside(issue.name) + ", " + outside(issue.fix);
    if (has_several_targets(report)) note += " · " + outside(finding->target);
    links.push_back({tone_of(*finding), distinct_title(*finding), note, "#" + anchor_of(*finding)});
  }
  if (others.size() > most_links)
    links.push_back({"untested", fmt::format("and {} more", others.size() - most_links), "", "#findings"});
  write_card(html, {leading_finding(report) == nullptr ? "Known findings" : "More findings"},
             [&links](HtmlWriter& card) { write_finding_links(card, links); });
}

void write_other_finding_cards(HtmlWriter& html, const CampaignReport& report, const CampaignExtras& extras) {
  const std::vector<const CampaignFinding*> others = other_findings(report);
  for (const CampaignFinding* finding : std::span(others).first(std::min(others.size(), most_drawn_findings)))
    write_finding_card(html, report, *finding, extras);
  if (others.size() > most_drawn_findings)
    html.element("p", {}, fmt::format("and {} more in campaign.json", others.size() - most_drawn_findings));
}

void write_unseen_findings(HtmlWriter& html, const CampaignReport& report) {
  TextTable table{{"finding", "of", "note"}};
  for (const CampaignGone& gone : report.gone) {
    table.rows.push_back({distinct_title(gone.example.detector, gone.example.cause),
                          outside(gone.target) + " × " + outside(gone.workload),
                          "not seen in " + counted(gone.runs, "run") + "; last seen " + outside(gone.last_seen)});
  }
  for (const CampaignGone& gone : report.not_retested) {
    table.rows.push_back(
        {distinct_title(gone.example.detector, gone.example.cause),
         outside(gone.target) + " × " + outside(gone.workload),
         "not tested: no run with its faults and settings had a verdict; last seen " + outside(gone.last_seen)});
  }
  for (const CampaignKnownUnseen& known : report.known_unseen) {
    table.rows.push_back({classes_text(known.anomaly),
                          outside(known.target) + (known.workload.empty() ? "" : " × " + outside(known.workload)),
                          "listed as known until " + outside(known.until) + ": " + spoken(known.why)});
  }
  write_table_card(html, "Not seen or not tested this time", table);
}

// A string in JSON is one in TOML too.
std::vector<std::string> known_table_lines(const std::vector<CampaignFinding>& findings) {
  const auto line = [](const char* key, const std::string& text) { return key + (" = " + to_json(Value(text))); };
  std::vector<std::string> lines;
  std::size_t count = 0;
  for (const CampaignFinding& f : findings) {
    if (!f.why.empty() || ++count > most_drawn_findings) continue;
    lines.insert(lines.end(), {"[[known]]", line("target", f.target)});
    if (!f.unconfirmed_reads.empty()) {
      lines.push_back(fmt::format(R"(cause = ["{}"])", fmt::join(causes_of_unconfirmed_reads, R"(", ")")));
    } else {
      lines.push_back(f.example.cause.empty() ? line("class", f.example.detector) : line("cause", f.example.cause));
    }
    if (f.example.cause.empty() && f.example.is_of_nodes()) lines.push_back(line("signature", f.example.signature));
    if (!f.tests.empty()) lines.push_back("tests = [\"" + join(f.tests, "\", \"") + "\"]");
    lines.insert(lines.end(), {"until = YYYY-MM-DD", line("why", ""), ""});
  }
  return lines;
}

void write_known_tables(HtmlWriter& html, const std::vector<CampaignFinding>& findings) {
  const std::vector<std::string> lines = known_table_lines(findings);
  if (lines.empty()) return;
  html.open("details").element("summary", {}, "Accept a finding as known");
  html.element("p", {},
               "Add its table to the campaign file, and fill in the last two lines. Two bugs can share a cause, so "
               "keep `tests`, if the table has it: the same cause in another test then counts as new.");
  html.open("pre");
  for (const std::string& text : lines) html.text(text).line_break();
  html.close("pre").close("details").line_break();
}

}  // namespace faultline::reports
