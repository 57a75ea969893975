// The result of a campaign or hunt on a terminal. It fits one screen and ends with the verdict.
#include <fmt/format.h>

#include <utility>

#include "campaign_lines.hpp"
#include "changes.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "properties/property_list.hpp"
#include "target_comparison.hpp"
#include "text/tested_programs.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

std::string finding_in_full(const CampaignReport& report, const CampaignFinding& finding, std::size_t number,
                            const TerminalStyle& style) {
  std::vector<std::string> lines = account_lines(report, finding);
  lines.push_back(harmless(repeat_line(report, finding)));
  if (style.verbose)
    lines.push_back(fmt::format("cause: {} (id {})", cause_text(finding.example.cause, finding.example.detector),
                                outside(finding.id)));
  const std::string_view glyph = finding.state == FindingState::known ? "–" : "✗";
  return numbered_block(number, {glyph, finding_title(finding) + state_suffix(report, finding)}, lines, style);
}

std::string all_findings_in_full(const CampaignReport& report, const TerminalStyle& style) {
  std::string text;
  std::size_t number = 0;
  for (const CampaignFinding* finding : findings_in_order(report))
    text += finding_in_full(report, *finding, ++number, style);
  return text;
}

// The first finding is told in full. Each other one gets its title, and as many as fit are told in full too.
std::string findings_within(const CampaignReport& report, std::size_t rows, const TerminalStyle& style) {
  const std::vector<const CampaignFinding*> findings = findings_in(report, FindingGroup::unmatched);
  std::vector<std::string> blocks;
  blocks.reserve(findings.size());
  for (const CampaignFinding* finding : findings) {
    const std::string title = distinct_title(*finding) + state_suffix(report, *finding);
    blocks.push_back(numbered_block(blocks.size() + 1, {"✗", title}, {}, style));
  }
  for (std::size_t i = 0; i < findings.size(); ++i) {
    std::string block = finding_in_full(report, *findings[i], i + 1, style);
    if (i > 0 && rows_on_screen(join(blocks, "") + block) - rows_on_screen(blocks[i]) > rows) break;
    blocks[i] = std::move(block);
  }
  std::string text;
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    const std::size_t rows_for_rest = i + 1 < blocks.size() ? 1 : 0;
    if (i > 0 && rows_on_screen(text + blocks[i]) + rows_for_rest > rows)
      return text + fmt::format("✗ and {} more; --verbose and the report list them\n", blocks.size() - i);
    text += blocks[i];
  }
  return text;
}

// What was not tested has lines of its own.
std::string evidence_rows(std::vector<Property> checks) {
  std::erase_if(checks, [](const Property& check) { return check.state() == Property::State::not_tested; });
  for (Property& check : checks) {
    check.gaps.clear();
    if (check.excused.size() == 1) check.excused.clear();
  }
  return properties_for_terminal(checks);
}

std::string check_rows(const std::vector<Property>& checks, const TerminalStyle& style) {
  std::vector<std::string> parts;
  for (const MarkedLine& count : check_counts(checks))
    parts.push_back(painted_mark(count.glyph, style) + " " + count.text);
  return join(parts, "   ") + "\n" + (style.verbose ? evidence_rows(checks) : "");
}

std::string closing_rows(const CampaignReport& report, const std::string& page, const TerminalStyle& style) {
  const std::string headline = campaign_headline(report);
  const std::size_t end_of_mark = headline.find(' ');
  std::string text = spoken(campaign_sentence(report)) + "\n";
  if (!report.targets.empty()) text += comparison_sentence(report) + "\n";
  if (campaign_counts(report).canaries_missed > 0) text += fmt::format("{}\n", advice_on_planted_bugs);
  text += painted_mark(headline.substr(0, end_of_mark), style) + headline.substr(end_of_mark) + "\n";
  if (const std::string programs = tested_programs(report); !programs.empty()) text += "system: " + programs + "\n";
  return page.empty() ? text : text + "report: " + harmless(page) + "\n";
}

}  // namespace

std::string campaign_for_terminal(const CampaignReport& report, const std::string& page, const TerminalStyle& style) {
  constexpr std::size_t least_rows = 4, most_old_rows = 8, empty_rows = 3;
  const std::vector<Property> checks = campaign_properties(report);
  const std::vector<MarkedLine> limits = limit_lines(report, checks);
  const std::string changes = changes_for_terminal(changes_of(report), style);
  const std::string counts = check_rows(checks, style), closing = closing_rows(report, page, style);
  const std::string frame = changes + counts + closing + std::string(empty_rows, '\n');

  // The findings take the rows that they need, and leave the limits a few.
  std::string findings = all_findings_in_full(report, style);
  if (!style.verbose) {
    const std::string old = lines_within(old_finding_lines(report), most_old_rows, style);
    const std::string fewest_limits = lines_within(limits, least_rows, style);
    findings = findings_within(report, rows_beside(frame + old + fewest_limits, least_rows), style) + old;
  }
  const std::string tested = counts + lines_within(limits, rows_beside(frame + findings, least_rows), style);
  // After earlier nights, the reader has come for what is new.
  if (report.comparison) return screen_of({changes, findings, tested, closing}, style);
  return screen_of({tested, findings, closing}, style);
}

}  // namespace faultline::reports
