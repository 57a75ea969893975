// summary.md, junit.xml, annotations and the last lines on a terminal, for a campaign. The escapes are those of the single run's formats:
// code spans longer than any run of backticks in them, XML without what XML 1.0 forbids, workflow commands without line breaks.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

#include "campaign_parts.hpp"
#include "campaign_words.hpp"
#include "changes.hpp"
#include "properties/property_list.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t most_summarised = 50, most_lines = 10, most_notes = 20, longest_markdown = 60'000;

// What a campaign reports was read from files, and is of any length.
std::string as_code(std::string_view text) { return code(harmless(text)); }
std::string as_prose(std::string_view text) { return prose(spoken(text)); }
std::string as_xml(std::string_view text) { return xml(spoken(text)); }
std::string command_text(std::string_view text, bool is_property) { return workflow_text(spoken(text), is_property); }

std::string annotation(std::string_view level, std::string_view title, std::string_view message) {
  return fmt::format("::{} title={}::{}\n", level, command_text(title, true), command_text(message, false));
}

std::string title_of(const CampaignFinding& f) {
  return fmt::format("{} on {} × {}", cause_text(f.cause, f.anomaly), f.target, f.workload);
}

const CampaignFinding* finding_of(const CampaignReport& report, const CampaignCell& cell) {
  for (const CampaignFinding& f : report.findings) {
    const bool here = std::find(f.mixes.begin(), f.mixes.end(), cell.nemesis) != f.mixes.end();
    if (f.state != FindingState::known && f.target == cell.target && f.workload == cell.workload && here) return &f;
  }
  return nullptr;
}

std::string failure_element(const CampaignFinding& f) {
  return fmt::format("      <failure type=\"{}\" message=\"{}\">{}\n{}</failure>\n", as_xml(f.anomaly),
                     as_xml(f.sentence), as_xml(rate_text(f)), as_xml(f.repro));
}

std::string test_case(std::string_view group, std::string_view name, std::string_view result) {
  return fmt::format("    <testcase classname=\"{}\" name=\"{}\">\n{}    </testcase>\n", as_xml(group), as_xml(name),
                     result);
}

std::string case_result(const CampaignReport& report, const CampaignCell& cell) {
  if (cell.canary) return {};
  if (cell.violated > 0) {
    const CampaignFinding* f = finding_of(report, cell);
    if (f != nullptr) return failure_element(*f);
    return fmt::format("      <failure type=\"violation\" message=\"{} of {} runs\"/>\n", cell.violated, cell.runs);
  }
  if (cell.broken > 0)
    return fmt::format("      <error type=\"harness\" message=\"{} of {} runs broke\"/>\n", cell.broken, cell.runs);
  if (cell.unknown + cell.not_run > 0)
    return fmt::format("      <skipped message=\"{} undecided, {} not done\"/>\n", cell.unknown, cell.not_run);
  if (cell.known > 0)
    return fmt::format("      <system-out>{} of {} runs with a known failure</system-out>\n", cell.known, cell.runs);
  return {};
}

std::string notes_text(std::string_view title, const std::vector<CampaignRunNote>& notes) {
  if (notes.empty()) return {};
  std::string text = fmt::format("\n### {}\n\n", title);
  for (std::size_t i = 0; i < std::min(notes.size(), most_notes); ++i)
    text += fmt::format("- {} {}\n", as_code(notes[i].run), as_prose(notes[i].text));
  if (notes.size() > most_notes) text += fmt::format("- and {} more\n", notes.size() - most_notes);
  return text;
}

std::string findings_text(const CampaignReport& report) {
  if (report.findings.empty()) return {};
  std::string text =
      "\n### Failures\n\n| | cause | target × workload | seen | what | repeat |\n|---|---|---|---|---|---|\n";
  for (std::size_t i = 0; i < std::min(report.findings.size(), most_summarised); ++i) {
    const CampaignFinding& f = report.findings[i];
    std::string state = state_text(f);
    if (f.state == FindingState::overdue || f.state == FindingState::known) state += " until " + f.until;
    text +=
        fmt::format("| {} | {} | {} | {} | {}{} | {} |\n", as_prose(state), as_code(cause_text(f.cause, f.anomaly)),
                    as_prose(f.target + " × " + f.workload), rate_text(f), as_prose(cut(f.sentence, 200)),
                    f.first_failing.empty() ? "" : as_prose(" First failing: " + f.first_failing), as_code(f.repro));
  }
  if (report.findings.size() > most_summarised)
    text += fmt::format("\nand {} more\n", report.findings.size() - most_summarised);
  if (!report.folder.empty())
    text += fmt::format("\nThe commands expect the results in {}. Those in its index.html follow it to any place.\n",
                        as_code(report.folder));
  return text;
}

}  // namespace

std::string render_campaign_markdown(const CampaignReport& report) {
  std::string text = "## " + as_prose(campaign_headline(report)) + "\n\n" + as_prose(campaign_sentence(report)) + "\n";
  text += "\n" + as_prose(date_and_commit(report.utc, report.commit)) + "\n" + changes_for_markdown(changes_of(report));
  text += "\n" + properties_for_markdown(campaign_properties(report));
  text += findings_text(report);
  std::vector<std::string> parts;
  if (report.hunt && !report.hunt->situations.empty()) {
    std::string& table = parts.emplace_back("\n### Situations\n\n| situation | seen |\n|---|---|\n");
    for (const HuntSituation& one : report.hunt->situations)
      table += fmt::format("| {} | {} |\n", as_prose(one.text), as_prose(frequency_text(one)));
  }
  if (!report.canaries.empty()) {
    std::string canaries = "\n### Expected findings\n\n| name | expected | found |\n|---|---|---|\n";
    for (const CampaignCanary& c : report.canaries)
      canaries += fmt::format("| {} | {} | {} in {} of {} |\n", as_code(c.name), as_code(c.expected), canary_word(c),
                              c.found, counted(c.runs, "run"));
    parts.push_back(canaries);
  }
  if (!report.gone.empty()) {
    std::string gone = "\n### Not seen this time\n\n";
    for (const CampaignGone& g : report.gone)
      gone += fmt::format("- {} {}: not seen in {}\n", as_code(cause_text(g.cause, g.anomaly)),
                          as_prose(g.target + " × " + g.workload), counted(g.runs, "run"));
    parts.push_back(gone);
  }
  std::string cells = "\n### Matrix\n\n| target | workload | faults | runs |\n|---|---|---|---|\n";
  for (const CampaignCell& c : report.cells)
    cells += fmt::format("| {} | {} | {} | {} |\n", as_code(c.target), as_code(c.workload),
                         as_code(mix_text(report, c.nemesis)), cell_text(c));
  parts.push_back(cells +
                  "\n✓ valid, ✗ violated, k known failure, ? undecided, ! broken, ○ faults had no effect, – not run\n");
  parts.push_back(notes_text("Broken runs", report.broken));
  parts.push_back(notes_text("Undecided runs", report.unknowns));
  bool left_out = false;
  for (const std::string& part : parts) {
    const bool fits = text.size() + part.size() + 100 <= longest_markdown;
    left_out = left_out || !fits;
    if (fits) text += part;
  }
  return text + (left_out ? "\nThe rest is in index.html.\n" : "");
}

std::string render_campaign_junit(const CampaignReport& report) {
  std::size_t failures = 0, errors = 0, skipped = 0;
  std::size_t tests = report.cells.size() + report.canaries.size();
  std::set<const CampaignFinding*> reported;
  std::string cases;
  for (const CampaignCell& cell : report.cells) {
    const std::string result = case_result(report, cell);
    failures += result.find("<failure") != std::string::npos ? 1 : 0;
    errors += result.find("<error") != std::string::npos ? 1 : 0;
    skipped += result.find("<skipped") != std::string::npos ? 1 : 0;
    cases += test_case(cell.target + " × " + cell.workload, cell.nemesis, result);
    if (cell.violated > 0 && !cell.canary) reported.insert(finding_of(report, cell));
  }
  // A test case has one failure, and a cell may have several findings.
  for (const CampaignFinding& f : report.findings) {
    if (f.state == FindingState::known || reported.contains(&f)) continue;
    ++tests;
    ++failures;
    cases += test_case(f.target + " × " + f.workload, cause_text(f.cause, f.anomaly), failure_element(f));
  }
  for (const std::string& gap : required_gaps(report)) {
    ++tests;
    ++skipped;
    cases += test_case("not tested", gap, "      <skipped/>\n");
  }
  for (const CampaignCanary& c : report.canaries) {
    const bool missed = c.found == 0 && report.shard.empty();
    errors += missed ? 1 : 0;
    cases += fmt::format("    <testcase classname=\"planted bug\" name=\"{}\">\n{}    </testcase>\n", as_xml(c.name),
                         missed ? fmt::format("      <error type=\"canary\" message=\"{} was {}; expected {}\"/>\n",
                                              as_xml(c.name), canary_word(c), as_xml(c.expected))
                                : "");
  }
  const std::string counts = fmt::format("tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\" time=\"{:.3f}\"",
                                         tests, failures, errors, skipped, report.seconds);
  return fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"faultline\" {}>\n  <testsuite name=\"{}\" "
      "{}>\n    <properties>\n{}    </properties>\n{}  "
      "</testsuite>\n</testsuites>\n",
      counts, as_xml(report.name), counts, properties_for_junit(campaign_properties(report)), cases);
}

std::string render_campaign_annotations(const CampaignReport& report) {
  std::vector<std::string> lines;
  for (const CampaignFinding& f : report.findings) {
    if (f.state == FindingState::known) continue;
    lines.push_back(
        annotation("error", fmt::format("{}: {}", state_text(f), title_of(f)), f.sentence + " — " + f.repro));
  }
  if (report.shard.empty()) {
    for (const CampaignCanary& c : report.canaries) {
      if (c.found == 0)
        lines.push_back(annotation("error", "expected finding " + std::string(canary_word(c)),
                                   c.name + ": expected " + c.expected));
    }
  }
  for (const CampaignRunNote& note : report.broken)
    lines.push_back(annotation("error", "broken run " + note.run, note.text));
  if (lines.empty() && campaign_exit_code(report) != 0)
    lines.push_back(annotation("warning", campaign_headline(report), campaign_sentence(report)));
  std::string text;
  const std::size_t shown = lines.size() > most_lines ? most_lines - 1 : lines.size();
  for (std::size_t i = 0; i < shown; ++i) text += lines[i];
  if (lines.size() > shown)
    text += annotation("error", campaign_headline(report), fmt::format("and {} more", lines.size() - shown));
  return text;
}

std::string render_campaign_terminal(const CampaignReport& report, bool utf8) {
  if (report.hunt) return utf8 ? hunt_for_terminal(report) : to_ascii(hunt_for_terminal(report));
  std::string text = campaign_headline(report) + "\n" + spoken(campaign_sentence(report)) + "\n";
  constexpr std::size_t most_blocks = 5;
  std::size_t blocks = 0;
  for (const CampaignFinding& f : report.findings) {
    if (f.state == FindingState::known || ++blocks > most_blocks) continue;
    text += fmt::format("{}  {}  {}  {}\n  {}\n  {}\n", state_text(f), f.id, outside(title_of(f)), rate_text(f),
                        spoken(f.sentence), spoken(f.repro));
    if (!f.first_failing.empty()) text += fmt::format("  first failing version: {}\n", outside(f.first_failing));
  }
  if (blocks > most_blocks) text += fmt::format("and {} more\n", blocks - most_blocks);
  for (const CampaignCanary& c : report.canaries) {
    if (report.shard.empty() && c.found == 0)
      text += fmt::format("expected finding {} {}: expected {}{}\n", outside(c.name), canary_word(c),
                          outside(c.expected), c.otherwise.empty() ? "" : "; instead: " + outside(c.otherwise));
  }
  if (campaign_counts(report).canaries_missed > 0) text += std::string(advice_on_planted_bugs) + "\n";
  if (blocks > 0) text += "\n";
  text += properties_for_terminal(campaign_properties(report));
  for (std::size_t i = 0; i < std::min(report.broken.size(), most_blocks); ++i)
    text += fmt::format("broken  {}  {}\n", outside(report.broken[i].run), spoken(report.broken[i].text));
  return utf8 ? text : to_ascii(text);
}

std::string render_behaviours(const std::vector<CampaignBehaviour>& behaviours) {
  std::string table =
      "| system | what happens | status | found | control valid | command |\n|---|---|---|---|---|---|\n";
  for (const CampaignBehaviour& row : behaviours) {
    table += fmt::format("| {} | {} | {} | {} of {} | {} of {} | {} |\n", as_prose(row.system), as_prose(row.what),
                         as_prose(row.source.empty() ? row.status : row.status + ": " + row.source), row.found,
                         row.runs, row.valid_controls, row.controls, as_code(row.command));
  }
  return table;
}

}  // namespace faultline
