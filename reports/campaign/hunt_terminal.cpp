// The result of a hunt on a terminal. It fits one screen and ends with the verdict; the page has what is left out.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "campaign_parts.hpp"
#include "campaign_words.hpp"
#include "changes.hpp"
#include "history/base/phrases.hpp"
#include "properties/property_list.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::size_t screen_columns = 100, screen_rows = 30;

std::size_t rows_in(std::string_view text) { return static_cast<std::size_t>(std::ranges::count(text, '\n')); }

// Breaks the text at spaces. Its first row begins with `lead`, and the others are indented as far.
std::string screen_paragraph(const std::string& lead, const std::string& text, std::size_t most_rows) {
  constexpr std::string_view ellipsis = " …";
  const std::size_t room = screen_columns - columns(lead) - columns(ellipsis);
  std::vector<std::string> rows;
  for (const std::string& word : split(text, ' ')) {
    if (!rows.empty() && columns(rows.back()) + 1 + columns(word) <= room) {
      rows.back() += " " + word;
    } else if (rows.size() < most_rows) {
      rows.push_back(fitted(word, room));
    } else {
      rows.back() += ellipsis;
      break;
    }
  }
  return lead + join(rows, "\n" + std::string(columns(lead), ' ')) + "\n";
}

// As many of the blocks as fit into the rows, and a row that counts the others.
std::string blocks_within(const std::vector<std::string>& blocks, std::size_t rows) {
  std::string text;
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    const std::size_t rows_for_rest = i + 1 < blocks.size() ? 1 : 0;
    if (rows_in(text) + rows_in(blocks[i]) + rows_for_rest > rows)
      return text + fmt::format("  and {} more in the report\n", blocks.size() - i);
    text += blocks[i];
  }
  return text;
}

std::string finding_row(const CampaignFinding& finding) {
  return screen_paragraph(fmt::format("✗ {}  ", outside(finding.id, 16)),
                          fmt::format("{}  ({}; {} of {})", fitted(cause_text(finding.cause, finding.anomaly), 120),
                                      state_text(finding), finding.failed, counted(finding.runs, "run")),
                          2);
}

// The command stays on one row, so that it can be copied.
std::string finding_block(const CampaignFinding& finding) {
  std::string text = finding_row(finding) + screen_paragraph("    ", spoken(finding.sentence), 3);
  if (!finding.schedule.empty()) text += screen_paragraph("    faults: ", spoken(finding.schedule), 4);
  return text + "    " + spoken(finding.repro) + "\n";
}

// Each finding gets a row, and as many as fit get their details.
std::string unmatched_findings(const CampaignReport& report, std::size_t rows) {
  std::vector<const CampaignFinding*> findings;
  std::vector<std::string> blocks;
  for (const CampaignFinding& finding : report.findings) {
    if (group_of(finding) != FindingGroup::unmatched) continue;
    findings.push_back(&finding);
    blocks.push_back(finding_row(finding));
  }
  for (std::size_t i = 0; i < findings.size(); ++i) {
    std::string block = finding_block(*findings[i]);
    if (i > 0 && rows_in(join(blocks, "")) - rows_in(blocks[i]) + rows_in(block) > rows) break;
    blocks[i] = std::move(block);
  }
  return blocks_within(blocks, rows);
}

std::string matched_findings(const CampaignReport& report) {
  constexpr std::size_t most_rows = 8;
  std::map<std::string, std::vector<std::string>> causes_by_issue;
  for (const CampaignFinding& finding : report.findings) {
    if (group_of(finding) != FindingGroup::matched) continue;
    const MatchedIssue issue = matched_issue(finding);
    causes_by_issue[outside(issue.name + ", " + issue.fix)].push_back(cause_text(finding.cause, finding.anomaly));
  }
  if (causes_by_issue.empty()) return {};
  std::vector<std::string> blocks;
  blocks.reserve(causes_by_issue.size());
  for (const auto& [issue, causes] : causes_by_issue)
    blocks.push_back(screen_paragraph("  ✗ ", issue + ": " + join(causes, ", "), 1));
  return "Known issues of this release:\n" + blocks_within(blocks, most_rows);
}

// Goals that were missed for one reason share a row.
void add_gap_rows(std::vector<std::string>& blocks, const std::vector<Property>& properties, bool are_required) {
  std::map<std::string, std::vector<std::string>> names_by_reason;
  for (const Property& property : properties) {
    for (const TestGoal& gap : property.gaps) {
      if (gap.makes_unknown() == are_required) names_by_reason[gap.reason].push_back(gap.name);
    }
  }
  for (const auto& [reason, names] : names_by_reason)
    blocks.push_back(screen_paragraph("  not tested: ", gap_text({.name = join(names, ", "), .reason = reason}), 2));
}

// What limits the verdict, the gravest first.
std::vector<std::string> hunt_caveats(const CampaignReport& report, const std::vector<Property>& properties) {
  std::vector<std::string> blocks;
  blocks.reserve(report.broken.size());
  for (const CampaignRunNote& run : report.broken)
    blocks.push_back(screen_paragraph("  broken: ", fmt::format("{} ({})", spoken(run.text), outside(run.run)), 3));
  add_gap_rows(blocks, properties, true);
  const std::vector<HuntSituation>& situations = report.hunt->situations;
  std::vector<std::string> unseen;
  for (const HuntSituation& situation : situations) {
    if (situation.times == 0) unseen.push_back(situation.text);
  }
  if (!unseen.empty()) {
    const std::string list =
        fmt::format("{} of {} situations: {}", unseen.size(), situations.size(), join(unseen, "; "));
    blocks.push_back(screen_paragraph("  never seen: ", list, 2));
  }
  add_gap_rows(blocks, properties, false);
  for (const auto& [cause, seen] : report.excused)
    blocks.push_back(screen_paragraph("  excused: ", outside(cause, 300), 1));
  return blocks;
}

// Beside findings, which need the room, the properties that held are only counted.
std::string property_rows(const std::vector<Property>& properties, bool has_findings) {
  if (has_findings) {
    const auto held = std::ranges::count(properties, Property::State::held, &Property::state);
    return fmt::format("  {} of {} held\n", held, counted(properties.size(), "property", "properties"));
  }
  std::string text;
  for (const std::string& row : split(properties_for_terminal(properties), '\n')) {
    const bool is_first_row = row.find_first_not_of(' ') == 2;
    const bool decides_verdict = row.starts_with("  ?");
    if (is_first_row) text += screen_paragraph("  ", row.substr(2), decides_verdict ? 3 : 1);
  }
  return text;
}

}  // namespace

std::string hunt_for_terminal(const CampaignReport& report) {
  constexpr std::size_t least_rows = 4, blank_rows = 3;
  const auto rows_beside = [](const std::string& text) {
    return screen_rows - std::min(rows_in(text) + blank_rows, screen_rows - least_rows);
  };
  const bool has_findings = std::ranges::any_of(
      report.findings, [](const CampaignFinding& finding) { return finding.state != FindingState::known; });
  const std::vector<Property> properties = campaign_properties(report);
  std::string verdict;
  for (const ChangeRow& row : changes_of(report).rows) {
    if (row.tone != "untested") verdict += screen_paragraph(fmt::format("{}: ", row.label), row.text, 1);
  }
  verdict += screen_paragraph("", spoken(campaign_sentence(report)), 5) +
             fmt::format("report: {}/index.html\n{}\n", spoken(report.folder), campaign_headline(report));
  std::string evidence = property_rows(properties, has_findings);
  evidence +=
      blocks_within(hunt_caveats(report, properties), has_findings ? least_rows : rows_beside(evidence + verdict));
  const std::string matched = matched_findings(report);
  std::vector<std::string> parts{evidence, matched,
                                 unmatched_findings(report, rows_beside(evidence + matched + verdict)), verdict};
  std::erase(parts, "");
  return join(parts, "\n");
}

}  // namespace faultline::reports
