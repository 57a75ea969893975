// summary.md: verdict, sentence, facts, prefix, reproduction, for a job summary. At most 60 KB, since GitHub drops a
// step summary that is too long. Values stand in code spans whose fences are longer than any run of backticks in them;
// prose has its markup escaped.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "conclusion.hpp"
#include "escapes.hpp"
#include "facts.hpp"
#include "prefix_caveat.hpp"
#include "properties/check_summary.hpp"
#include "run/goal_list.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t max_bytes = 60'000;
constexpr std::size_t max_rows = 40;
constexpr std::size_t max_findings = 5;

std::string facts_table(const Conclusion& conclusion) {
  std::string text = "| | |\n|---|---|\n";
  for (const Fact& fact : facts(conclusion)) text += "| " + prose(fact.label) + " | " + code(fact.value) + " |\n";
  return text;
}

std::string operation_cell(const History& history, const Anomaly& anomaly, OperationIndex operation) {
  return code(process_text(history, operation) + " " + operation_text(history, anomaly, operation));
}

std::string prefix_table(const History& history, const Anomaly& anomaly) {
  std::string text = prefix_caveat(history, anomaly) + "\n\n";
  const std::size_t skipped = anomaly.prefix.size() - std::min(anomaly.prefix.size(), max_rows);
  text += "| # | operation | state in this order |\n|---|---|---|\n";
  if (skipped > 0) text += "| | " + prose(counted(skipped, "earlier step")) + " | |\n";
  for (std::size_t i = skipped; i < anomaly.prefix.size(); ++i) {
    const PrefixStep& step = anomaly.prefix[i];
    text += fmt::format("| {} | {} | {} |\n", i + 1, operation_cell(history, anomaly, step.operation),
                        code(outside(step.state)));
  }
  if (anomaly.candidates.empty()) return text;
  text +=
      "\nNext candidates, none of which leads to a legal order:\n\n| | operation | needs the state | the state is | "
      "why "
      "|\n|---|---|---|---|---|\n";
  for (const Candidate& candidate : anomaly.candidates) {
    text += fmt::format("| {} | {} | {} | {} | {} |\n", candidate.legal ? "?" : "✗",
                        operation_cell(history, anomaly, candidate.operation), code(outside(candidate.needs)),
                        code(outside(candidate.has)), prose(spoken(candidate.why)));
  }
  return text;
}

std::string edge_list(const Anomaly& anomaly) {
  if (anomaly.cycles.empty()) return {};
  std::string text = "\n### Why no order is possible\n\n";
  for (const ToldDependency& told : anomaly.cycles.front()) text += "1. " + prose(spoken(told.why)) + "\n";
  return text;
}

std::string other_findings(const std::vector<Finding>& found) {
  if (found.size() < 2) return {};
  std::string text =
      std::ranges::any_of(found, &Finding::is_of_nodes) ? "\n### Other findings\n\n" : "\n### Other contradictions\n\n";
  for (std::size_t i = 1; i < std::min(found.size(), max_findings); ++i) {
    text += "- **" + prose(outside(found[i].detector)) + "** " +
            (found[i].key.is_null() ? "" : code(show_key(found[i].key)) + " ") + prose(found[i].sentence) + "\n";
    if (const std::string cause = cause_beyond_class(found[i]); !cause.empty())
      text += "  - cause: " + code(cause) + "\n";
    if (const std::string advice = advice_line(found[i]); !advice.empty())
      text += "  - advice: " + prose(advice) + "\n";
    for (const std::string& line : top_of_stack(found[i], 3)) text += "  - " + code(line) + "\n";
    for (const std::string& sentence : found[i].consequences)
      text += "  - consequence: " + prose(spoken(sentence)) + "\n";
  }
  if (found.size() > max_findings) text += fmt::format("- and {} more\n", found.size() - max_findings);
  return text;
}

std::string evidence_block(const Finding& finding) {
  if (finding.evidence.empty()) return {};
  std::string lines;
  for (const std::string& line : finding.evidence) lines += outside(line, 500) + "\n";
  return "\n### " + prose(evidence_title(finding)) + "\n\n" + block(lines);
}

std::string stack_block(const Finding& finding) {
  std::string lines;
  for (const std::string& line : top_of_stack(finding, max_rows)) lines += line + "\n";
  return lines.empty() ? lines : "\n### Stack\n\n" + block(lines);
}

std::string consequence_list(const Finding& finding) {
  std::string items;
  for (const std::string& sentence : finding.consequences) items += "- " + prose(spoken(sentence)) + "\n";
  if (items.empty()) return {};
  return fmt::format("\n### {}\n\n{}", finding.violation ? "What followed" : "Consequences", items);
}

std::string story_list(const ReportInput& input) {
  if (input.story.empty()) return {};
  std::string text = "\n### What happened\n\n";
  for (const std::string& sentence : input.story) text += prose(spoken(sentence)) + "\n";
  return text;
}

std::string faults_table(const RunInfo& run) {
  if (run.faults.empty()) return {};
  std::string text = "\n### Faults\n\n| fault | count | effect |\n|---|---|---|\n";
  for (const FaultEffect& fault : run.faults) {
    text += fmt::format("| {} | {} | {}{} |\n", code(outside(fault.kind)), fault.count,
                        fault.bit || fault.returned_error ? "" : "**no effect** ", prose(outside(fault.effect)));
  }
  return text;
}

std::string revision_table(const RevisionView& view) {
  std::string text =
      "\n### Revision log\n\n| revision | The log has | " + prose(outside(view.observer)) + " |\n|---|---|---|\n";
  for (const RevisionView::Row& row : view.rows) {
    text += fmt::format("| {} | {} | {}{} |\n", row.revision, prose(outside(row.logged)), row.is_wrong ? "✗ " : "",
                        prose(outside(row.observed)));
  }
  return text;
}

}  // namespace

std::string render_markdown(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const std::vector<Finding>& found = conclusion.findings;
  std::string text = "## " + prose(conclusion.headline) + "\n\n" + prose(conclusion.sentence) + "\n\n" +
                     (caveat(input).empty() ? "" : prose(caveat(input)) + "\n\n");
  if (!found.empty() && !advice_line(found.front()).empty()) text += prose(advice_line(found.front())) + "\n\n";
  for (const std::string& gap : gap_lines_without_properties(input)) text += "Not tested: " + prose(gap) + "\n\n";
  for (const Qualification& one : qualifications(input)) text += prose(outside(one.line(), 500)) + "\n\n";
  text += checks_for_markdown(conclusion.checks) + facts_table(conclusion);
  std::string commands_text;
  for (const CommandLine& command : conclusion.commands.lines)
    commands_text += command.line + (command.note.empty() ? "" : "  # " + command.note) + "\n";
  std::string reproduce = commands_text.empty() ? "" : "\n### Reproduce\n\n" + block(commands_text);
  if (!conclusion.commands.directory.empty()) reproduce += "\n" + prose(conclusion.commands.directory) + "\n";
  std::vector<std::string> parts;
  if (!found.empty() && found.front().anomaly != nullptr) {
    const Anomaly& anomaly = *found.front().anomaly;
    parts.push_back(anomaly.revisions ? revision_table(*anomaly.revisions)
                    : anomaly.level.empty() && !input.verdict->consistency
                        ? "\n### " + prefix_title(anomaly) + "\n\n" + prefix_table(*input.history, anomaly)
                        : edge_list(anomaly));
  }
  if (!found.empty()) {
    parts.push_back(evidence_block(found.front()));
    parts.push_back(stack_block(found.front()));
    parts.push_back(consequence_list(found.front()));
  }
  if (const std::string hint = probe_hint(input); !hint.empty()) parts.push_back("\nHint: " + prose(hint) + ".\n");
  parts.push_back(other_findings(found));
  parts.push_back(story_list(input));
  if (input.run) parts.push_back(faults_table(*input.run));
  // Whole parts are left out, never cut: half a table helps nobody.
  bool left_out = false;
  std::string middle;
  for (const std::string& part : parts) {
    const bool fits = text.size() + reproduce.size() + middle.size() + part.size() + 200 <= max_bytes;
    if (fits) middle += part;
    left_out = left_out || !fits;
  }
  return text + middle + reproduce + (left_out ? "\nThe rest is in report.html.\n" : "");
}

}  // namespace faultline
