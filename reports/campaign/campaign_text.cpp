// summary.md, junit.xml and annotations, for a campaign or hunt. The escapes are those of the single run's formats:
// code spans longer than any run of backticks in them, XML without what XML 1.0 forbids, workflow commands without line breaks.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

#include "campaign_lines.hpp"
#include "campaign_words.hpp"
#include "changes.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "pictures/badge.hpp"
#include "properties/property_list.hpp"
#include "target_comparison.hpp"
#include "target_situations.hpp"
#include "text/annotation_lines.hpp"
#include "text/escapes.hpp"
#include "text/tested_programs.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t most_summarised = 50, most_lines = 10, most_notes = 20, longest_markdown = 60'000;

// What a campaign reports was read from files, and is of any length.
std::string as_code(std::string_view text) { return code(harmless(text)); }
std::string as_prose(std::string_view text) { return prose(spoken(text)); }

const CampaignFinding* finding_of(const CampaignReport& report, const CampaignCell& cell) {
  for (const CampaignFinding& f : report.findings) {
    const bool here = std::find(f.mixes.begin(), f.mixes.end(), cell.nemesis) != f.mixes.end();
    if (f.state != FindingState::known && f.target == cell.target && f.workload == cell.workload && here) return &f;
  }
  return nullptr;
}

JunitResult junit_failure_of(const CampaignReport& report, const CampaignFinding& f) {
  return {JunitResult::Kind::failure, spoken(f.example.detector), spoken(f.example.sentence),
          spoken(rate_text(f)) + "\n" + spoken(repeat_line(report, f))};
}

JunitResult case_result(const CampaignReport& report, const CampaignCell& cell) {
  using enum JunitResult::Kind;
  if (cell.canary) return {};
  if (cell.violated > 0) {
    const CampaignFinding* f = finding_of(report, cell);
    if (f != nullptr) return junit_failure_of(report, *f);
    return {failure, "violation", fmt::format("{} of {} runs", cell.violated, cell.runs)};
  }
  if (cell.broken > 0) return {error, "harness", fmt::format("{} of {} runs broke", cell.broken, cell.runs)};
  if (cell.unknown + cell.not_run > 0)
    return {skipped, "", fmt::format("not tested: {} without a verdict, {} not done", cell.unknown, cell.not_run)};
  if (cell.known > 0) return {.text = fmt::format("{} of {} runs with a known finding", cell.known, cell.runs)};
  return {};
}

// Empty if it ran to its end. A campaign that is killed leaves the files that it wrote while it was running.
std::string why_unfinished(const CampaignReport& report) {
  if (report.going_on) return "It is still running, or was killed.";
  if (report.interrupted && report.stopped.empty()) return "It was interrupted.";
  const bool is_cut_short = report.interrupted || report.hunt || campaign_counts(report).not_run > 0;
  return is_cut_short ? report.stopped : "";
}

std::string notes_text(std::string_view title, const std::vector<CampaignRunNote>& notes) {
  if (notes.empty()) return {};
  std::string text = fmt::format("\n### {}\n\n", title);
  for (std::size_t i = 0; i < std::min(notes.size(), most_notes); ++i)
    text += fmt::format("- {} {}\n", as_code(notes[i].run), as_prose(notes[i].text));
  if (notes.size() > most_notes) text += fmt::format("- and {} more\n", notes.size() - most_notes);
  return text;
}

// The findings leave most of the summary to the rest.
std::string findings_text(const CampaignReport& report) {
  const std::vector<const CampaignFinding*> findings = findings_in(report, FindingGroup::unmatched);
  std::string text;
  std::size_t shown = 0;
  for (const CampaignFinding* finding : findings) {
    if (shown == most_summarised || text.size() > longest_markdown / 3) break;
    text += fmt::format(
        "\n### {} ✗ {}\n\n{}\n\n{}", ++shown, prose(finding_title(*finding) + state_suffix(report, *finding)),
        prose(join(account_lines(report, *finding), " ")), block(harmless(repeat_line(report, *finding)) + "\n"));
  }
  if (shown < findings.size()) text += fmt::format("\nand {} more\n", findings.size() - shown);
  if (shown > 0 && !report.folder.empty())
    text += fmt::format("\nThe commands expect the results in {}. Those in its index.html follow it to any place.\n",
                        as_code(report.folder));
  return text;
}

std::string first_lines_text(std::vector<MarkedLine> lines) {
  if (const std::size_t all = lines.size(); all > most_lines) {
    lines.resize(most_lines);
    lines.push_back({"–", fmt::format("and {} more", all - most_lines)});
  }
  return lines_for_markdown(lines);
}

// What the terminal says, in the same order.
std::string first_screen(const CampaignReport& report, const std::vector<Property>& checks) {
  std::vector<std::string> counts;
  for (const MarkedLine& count : check_counts(checks)) counts.push_back(fmt::format("{} {}", count.glyph, count.text));
  const std::string tested = "\n" + prose(join(counts, " · ")) + "\n" + first_lines_text(limit_lines(report, checks));
  const std::string findings = findings_text(report) + first_lines_text(old_finding_lines(report));
  const std::string programs = tested_programs(report);
  const std::string subject = (programs.empty() ? "" : programs + " · ") + date_and_commit(report.utc, report.commit);
  const std::string opening = fmt::format("## {}\n\n{}\n\n{}\n", as_prose(campaign_headline(report)), as_prose(subject),
                                          as_prose(campaign_sentence(report)));
  return opening + comparison_for_markdown(report) +
         (report.comparison ? changes_for_markdown(changes_of(report)) + findings + tested : tested + findings);
}

}  // namespace

std::string render_campaign_markdown(const CampaignReport& report) {
  const std::vector<Property> checks = campaign_properties(report);
  std::string text = first_screen(report, checks) + "\n<details><summary>Details</summary>\n";
  std::vector<std::string> parts{"\n### Checks\n\n" + properties_for_markdown(checks)};
  if (!report.raft_situations.empty()) {
    parts.push_back(raft_situations_markdown(report));
  } else if (report.hunt && !report.hunt->situations.empty()) {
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
      gone += fmt::format("- {} {}: not seen in {}\n", prose(distinct_title(g.example.detector, g.example.cause)),
                          as_prose("(" + g.target + " × " + g.workload + ")"), counted(g.runs, "run"));
    parts.push_back(gone);
  }
  std::string cells = "\n### Matrix\n\n| target | workload | faults | runs |\n|---|---|---|---|\n";
  for (const CampaignCell& c : report.cells)
    cells += fmt::format("| {} | {} | {} | {} |\n", as_code(c.target), as_code(c.workload),
                         as_code(mix_text(report, c.nemesis)), cell_text(c));
  parts.push_back(cells +
                  "\n✓ passed, ✗ a finding, k a known finding, ? no verdict, ! broke, ○ a fault was not tested, "
                  "– not done\n");
  parts.push_back(notes_text("Broken runs", report.broken));
  parts.push_back(notes_text("Runs without a verdict", report.unknowns));
  bool left_out = false;
  for (const std::string& part : parts) {
    const bool fits = text.size() + part.size() + 100 <= longest_markdown;
    left_out = left_out || !fits;
    if (fits) text += part;
  }
  return text + (left_out ? "\nThe rest is in index.html.\n" : "") + "\n</details>\n";
}

std::string render_campaign_junit(const CampaignReport& report) {
  using enum JunitResult::Kind;
  std::vector<JunitCase> cases;
  const auto add_case = [&cases](std::string_view group, std::string_view name, JunitResult result) {
    cases.push_back({spoken(group), spoken(name), std::move(result)});
  };
  std::set<const CampaignFinding*> reported;
  for (const CampaignCell& cell : report.cells) {
    add_case(cell.target + " × " + cell.workload, cell.nemesis, case_result(report, cell));
    if (cell.violated > 0 && !cell.canary) reported.insert(finding_of(report, cell));
  }
  // A test case has one failure, and a cell may have several findings.
  for (const CampaignFinding& f : report.findings) {
    if (f.state == FindingState::known || reported.contains(&f)) continue;
    add_case(f.target + " × " + f.workload, cause_text(f.example.cause, f.example.detector),
             junit_failure_of(report, f));
  }
  for (const RefusedTest& test : refused_tests(report))
    add_case("the Raft suite", test.name, {failure, "refused", refusal_sentence(test)});
  // The runs that it did finish would look like a pass.
  if (const std::string reason = why_unfinished(report); !reason.empty())
    add_case(report.hunt ? "hunt" : "campaign", "it ran to its end", {error, "unfinished", spoken(reason)});
  for (const std::string& gap : required_gaps(report)) add_case("not tested", gap, {skipped});
  for (const TestGoal& gap : missing_faults(campaign_properties(report))) {
    add_case("not tested", gap.scope.empty() ? gap.name : gap.name + " in " + gap.scope,
             {gap.is_lost_fault() ? error : skipped, "", spoken(gap.reason)});
  }
  for (const CampaignCanary& c : report.canaries) {
    const bool missed = c.found == 0 && report.shard.empty();
    const std::string message =
        fmt::format("{} was {}; expected {}", spoken(c.name), canary_word(c), spoken(c.expected));
    add_case("planted bug", c.name, missed ? JunitResult{error, "canary", message} : JunitResult());
  }
  JunitProperties properties = properties_for_junit(campaign_properties(report));
  if (const std::string programs = tested_programs(report); !programs.empty())
    properties.emplace(properties.begin(), "system", programs);
  return junit_file(spoken(report.name), properties, cases, report.seconds);
}

std::string render_campaign_annotations(const CampaignReport& report) {
  std::vector<std::string> lines;
  for (const FindingGroup group : {FindingGroup::unmatched, FindingGroup::matched}) {
    for (const CampaignFinding* f : findings_in(report, group)) {
      const std::string title = fmt::format("{}: {}{}", f->target, finding_title(*f), state_suffix(report, *f));
      lines.push_back(annotation_line("error", title, f->example.sentence + " — " + repeat_line(report, *f)));
    }
  }
  for (const RefusedTest& test : refused_tests(report)) lines.push_back(refusal_annotation(test));
  if (report.shard.empty()) {
    for (const CampaignCanary& c : report.canaries) {
      if (c.found == 0)
        lines.push_back(annotation_line("error", "expected finding " + std::string(canary_word(c)),
                                        c.name + ": expected " + c.expected));
    }
  }
  for (const CampaignRunNote& note : report.broken)
    lines.push_back(annotation_line("error", "broken run " + note.run, note.text));
  if (lines.empty() && campaign_exit_code(report) != 0)
    lines.push_back(annotation_line("warning", campaign_headline(report), campaign_sentence(report)));
  return first_annotations(lines, campaign_headline(report));
}

std::string render_campaign_badge(const CampaignReport& report) {
  return badge(campaign_headline(report), verdict_tone(report));
}

}  // namespace faultline
