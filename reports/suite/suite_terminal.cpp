// The suite's result for people: on a terminal, and as a job summary. Both say the same, in the same order.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "campaign/campaign_parts.hpp"
#include "campaign/changes.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "raft_situation_lines.hpp"
#include "suite_lines.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::string_view advice_on_order = "Fix the findings in this order, since one may cause the next.";

// The rows are narrow enough that no usual terminal has to wrap them.
std::string topic_rows(const SuiteReport& report, const TerminalStyle& style) {
  constexpr std::size_t widest = 80;
  constexpr std::string_view gap = "   ";
  std::string text;
  std::size_t used = 0;
  for (const MarkedLine& topic : topic_lines(report)) {
    const std::size_t width = columns(topic.glyph) + 1 + columns(topic.text);
    const bool fits = used + gap.size() + width <= widest;
    if (!text.empty()) text += fits ? gap : "\n";
    used = text.empty() || !fits ? width : used + gap.size() + width;
    text += painted_mark(topic.glyph, style) + " " + topic.text;
  }
  return text.empty() ? text : text + "\n";
}

std::string all_test_rows(const SuiteReport& report, const TerminalStyle& style) {
  std::string text;
  std::string_view topic;
  for (const SuiteTest& test : report.tests) {
    if (std::exchange(topic, test.topic) != test.topic) text += fmt::format("{}\n", topic);
    const MarkedLine line = test_line(report, test);
    text += fmt::format("  {} {}\n", painted_mark(line.glyph, style), line.text);
    for (const std::string& gap : unplayed_lines(report, test)) text += "      " + gap + "\n";
  }
  return text;
}

// A user who has named a few tests wants to see those that passed. The others have lines of their own.
std::string passed_rows(const SuiteReport& report, const TerminalStyle& style) {
  constexpr std::size_t most_named = 5;
  if (style.verbose) return all_test_rows(report, style);
  if (report.count(SuiteState::passed) == 0) return {};
  if (!report.are_tests_named || report.tests.size() > most_named) return topic_rows(report, style);
  std::string text;
  for (const SuiteTest& test : report.tests) {
    if (test.state() == SuiteState::passed)
      text += painted_mark("✓", style) + " " + test_line(report, test).text + "\n";
  }
  return text;
}

// The lines after a note's first are TOML.
std::string note_rows(const std::vector<std::string>& notes) {
  std::string text;
  for (const std::string& note : notes) text += join(split(note, '\n'), "\n    ") + "\n";
  return text;
}

// Empty if there are none, or if they are all that is new and are therefore told in full.
std::string also_seen(const SuiteReport& report) {
  constexpr std::size_t most_titles = 3;
  if (report.new_problems() == 0) return {};
  std::vector<std::string> titles;
  for (const CampaignFinding* finding : report.further_findings()) {
    std::string title = finding_title(*finding);
    if (std::ranges::count(titles, title) == 0) titles.push_back(std::move(title));
  }
  if (titles.empty()) return {};
  const bool has_more = titles.size() > most_titles;
  titles.resize(std::min(titles.size(), most_titles));
  return fmt::format("Also seen, perhaps as a consequence: {}.{}", join(titles, ". "),
                     has_more ? " The report has more." : "");
}

// What is told of one finding. A known one has only its title.
struct FindingBlock {
  MarkedLine title;
  std::vector<std::string> lines = {};
  std::string command = {};
  std::vector<std::string> details = {};
  bool is_counted = true;  // among the findings of the last line
};

std::vector<FindingBlock> finding_blocks(const SuiteReport& report, bool is_verbose) {
  std::vector<FindingBlock> blocks;
  for (const SuiteProblem& problem : report.problems) {
    FindingBlock& block = blocks.emplace_back(FindingBlock{{"✗", report.title_of(problem)}});
    if (problem.is_known) block.title = {"–", "Known: " + title_and_test(report, problem)};
    if (problem.is_known && !is_verbose) continue;
    block.lines = explanation_lines(report, problem);
    block.command = harmless(problem.command);
    if (is_verbose) block.details = detail_lines(report, problem);
  }
  if (report.new_problems() > 0 && !is_verbose) return blocks;
  const bool are_counted = report.new_problems() == 0;
  for (const CampaignFinding* finding : report.further_findings()) {
    blocks.push_back(
        {.title = {"✗", (are_counted ? "" : "Also seen, perhaps as a consequence: ") + distinct_title(*finding)},
         .lines = {spoken(finding->example.sentence)},
         .command = harmless(command_line(report.called_as, finding->repeat, report.folder)),
         .is_counted = are_counted});
  }
  return blocks;
}

std::string finding_rows(const SuiteReport& report, const TerminalStyle& style) {
  std::string text = report.new_problems() > 1 ? fmt::format("{}\n", advice_on_order) : "";
  std::size_t number = 0;
  for (FindingBlock& block : finding_blocks(report, style.verbose)) {
    block.lines.push_back(block.command);
    block.lines.insert(block.lines.end(), block.details.begin(), block.details.end());
    text += numbered_block(block.is_counted ? ++number : 0, block.title, block.lines, style);
  }
  const std::string others = style.verbose ? "" : also_seen(report);
  return others.empty() ? text : text + others + "\n";
}

// The lines of the tests already say what the budget has left out, unless it has left out no whole test.
std::vector<std::string> closing_sentences(const SuiteReport& report) {
  std::vector<std::string> sentences = report.caveats();
  const auto is_left_out = [](const SuiteTest& test) {
    return test.leading_variant().why_dropped == DropReason::out_of_budget;
  };
  if (std::ranges::any_of(report.tests, is_left_out)) std::erase(sentences, report.left_out());
  for (std::string& sentence : sentences) sentence = harmless(sentence);
  const std::string reason = why_no_pass(report);
  if (!reason.empty() && !report.is_interrupted) sentences.push_back("This is no pass: " + reason + ".");
  return sentences;
}

// "41 of 45 tests passed, in 3 min"
std::string tally_and_time(const SuiteReport& report) {
  const std::string shard = report.shard.empty() ? "" : " in shard " + outside(report.shard);
  return fmt::format("{}{}, in {}", report.passed_text(), shard, time_text(report.seconds));
}

std::string verdict_rows(const SuiteReport& report, const TerminalStyle& style) {
  std::string text;
  for (const std::string& sentence : closing_sentences(report)) text += sentence + "\n";
  const auto [glyph, words] = report.verdict_words();
  text +=
      fmt::format("{} {}{}{}\n", painted_mark(glyph, style), words, words.empty() ? "" : "; ", tally_and_time(report));
  if (const std::string next = report.next_step(); !next.empty()) text += next + "\n";
  if (!report.program.empty()) text += "system: " + report.subject() + "\n";
  return text + fmt::format("report: {}/index.html\n", harmless(report.directory));
}

std::string folded_block(std::string_view title, const std::string& body) {
  return fmt::format("\n<details><summary>{}</summary>\n\n{}\n</details>\n", title, block(body));
}

std::string findings_for_summary(const SuiteReport& report) {
  std::string text = report.new_problems() > 1 ? fmt::format("\n{}\n", advice_on_order) : "";
  std::size_t number = 0;
  for (const FindingBlock& finding : finding_blocks(report, false)) {
    const std::string title = fmt::format("{} {} {}", ++number, finding.title.glyph, prose(finding.title.text));
    if (finding.lines.empty() && finding.command.empty()) {
      text += "\n" + title + "\n";
      continue;
    }
    text += fmt::format("\n### {}\n\n{}\n\n{}", title, prose(join(finding.lines, " ")), block(finding.command + "\n"));
  }
  const std::string others = also_seen(report);
  return others.empty() ? text : text + "\n" + prose(others) + "\n";
}

}  // namespace

std::string render_suite_terminal(const SuiteReport& report, const TerminalStyle& style) {
  constexpr std::size_t least_rows = 4;
  const std::string changes = changes_for_terminal(suite_changes(report), style);
  const std::string findings = finding_rows(report, style), verdict = verdict_rows(report, style);
  const std::string passed = passed_rows(report, style);
  const std::string notes = note_rows(style.verbose ? report.notes : report.main_notes);
  // One empty row stands in for the lines of the untested tests.
  const std::size_t rows =
      rows_beside(screen_of({changes, passed + notes + "\n", findings, verdict}, {}), least_rows - 1) + 1;
  const std::string untested = style.verbose ? "" : lines_within(untested_lines(report), rows, style);
  // Against a baseline, the reader has come for what is new.
  if (report.comparison) return screen_of({changes, findings, passed + untested + notes, verdict}, style);
  return screen_of({passed + untested + notes, findings, verdict}, style);
}

std::string render_suite_problem(const SuiteReport& report, const SuiteProblem& problem, const TerminalStyle& style) {
  std::vector<std::string> lines = explanation_lines(report, problem);
  lines.insert(lines.begin(), painted_mark("✗", style) + " " + title_and_test(report, problem));
  lines.push_back(harmless(problem.command));
  return screen_of({join(lines, "\n    ")}, style);
}

std::string render_suite_test(const SuiteReport& report, const SuiteTest& test, const TerminalStyle& style) {
  const MarkedLine line = test_line(report, test);
  return screen_of({fmt::format("{} {}", painted_mark(line.glyph, style), line.text)}, style);
}

std::string render_suite_markdown(const SuiteReport& report) {
  std::vector<std::string> sentences = closing_sentences(report);
  sentences.insert(sentences.begin(), tally_and_time(report) + ".");
  if (!report.next_step().empty()) sentences.push_back(report.next_step());
  std::string text =
      fmt::format("## {}\n\n{}\n\n{}\n", prose(report.headline()), prose(report.scope()), prose(join(sentences, " ")));
  std::vector<std::string> topics;
  for (const MarkedLine& topic : topic_lines(report)) topics.push_back(fmt::format("{} {}", topic.glyph, topic.text));
  const std::string tests = "\n" + prose(join(topics, " · ")) + "\n" + lines_for_markdown(untested_lines(report));
  text += changes_for_markdown(suite_changes(report));
  text += report.comparison ? findings_for_summary(report) + tests : tests + findings_for_summary(report);
  if (const auto lines = known_table_lines(report.findings); !lines.empty())
    text += folded_block("Accept a finding as known", join(lines, "\n"));
  text += raft_situations_markdown(report.raft_situations);
  return text + folded_block("All tests", all_test_rows(report, {}));
}

}  // namespace faultline::reports
