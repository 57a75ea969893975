// The last lines of a run or check on a terminal: verdict, sentence, report, repro. Values in them cannot move the
// cursor: controls are spelled out before they get here.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "checker/verdict_worth.hpp"
#include "conclusion.hpp"
#include "facts.hpp"
#include "history/base/phrases.hpp"
#include "isolation.hpp"
#include "pass_lines.hpp"
#include "properties/check_summary.hpp"
#include "properties/deployment_words.hpp"
#include "properties/property_list.hpp"
#include "run/experience.hpp"
#include "run/faults.hpp"
#include "run/goal_list.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t max_blocks = 5;

class Painter {
 public:
  Painter(Tone tone, const TerminalStyle& style) : tone_(tone), style_(style) {}

  [[nodiscard]] std::string bold(std::string_view text) const { return wrap(code(), text); }
  [[nodiscard]] std::string dim(std::string_view text) const { return wrap("2", text); }

 private:
  [[nodiscard]] std::string_view code() const {
    switch (tone_) {
      case Tone::good: return "1;32";
      case Tone::bad: return "1;31";
      case Tone::unknown: return "1;33";
      case Tone::broken: return "1;35";
    }
    FL_ASSERT(false && "unknown tone");
  }
  [[nodiscard]] std::string wrap(std::string_view sgr, std::string_view text) const {
    return style_.colour ? fmt::format("\x1b[{}m{}\x1b[0m", sgr, text) : std::string(text);
  }

  Tone tone_;
  TerminalStyle style_;
};

std::string with_seed(std::string text, const ReportInput& input) {
  return input.run ? text + fmt::format("  seed {}", input.run->seed) : text;
}

// What follows the verdict on its line when there is no finding to name.
std::string about(const ReportInput& input) {
  if (is_deployment(input)) return with_seed("", input);
  std::string text;
  if (input.verdict && input.verdict->keys > 1) text += "  " + counted(input.verdict->keys, "key");
  if (input.run) text += "  " + outside(input.run->workload);
  if (!input.run && input.verdict) text += "  " + outside(input.verdict->model);
  return with_seed(text, input);
}

std::string about(const Finding& finding, const ReportInput& input) {
  std::string text;
  if (!finding.key.is_null()) text += "  key " + show_key(finding.key);
  std::string nodes;
  for (const std::string& node : finding.nodes) nodes += (nodes.empty() ? "  " : " ") + node;
  if (finding.is_of_nodes()) text += outside(nodes, 80);
  if (finding.is_of_nodes() && finding.count > 1) text += "  " + counted(finding.count, "time");
  // Only some of many invalid keys are explained, and the others may have the same cause.
  const bool may_have_more = input.verdict && key_counts(input).invalid > input.verdict->anomalies.size();
  if (finding.count > 1 && !finding.key.is_null())
    text += fmt::format(" and {}{} more", may_have_more ? "at least " : "", finding.count - 1);
  return with_seed(text + "  " + outside(finding.detector), input);
}

std::string cause_lines(const Finding& finding, const Painter& paint) {
  constexpr std::size_t most_frames = 5;
  std::string text;
  if (const std::string cause = cause_beyond_class(finding); !cause.empty())
    text += paint.dim("cause:") + " " + cause + "\n";
  if (finding.violation && !finding.evidence.empty())
    text += paint.dim("message:") + " " + outside(join(finding.evidence, " "), 500) + "\n";
  if (const std::string advice = advice_line(finding); !advice.empty())
    text += paint.dim("advice:") + " " + advice + "\n";
  if (finding.is_of_program()) {
    for (const std::string& line : finding.evidence) text += paint.dim("  |") + " " + outside(line, 500) + "\n";
  }
  for (const std::string& line : top_of_stack(finding, most_frames)) text += paint.dim("  |") + " " + line + "\n";
  for (const std::string& sentence : finding.consequences)
    text += paint.dim("consequence:") + " " + spoken(sentence) + "\n";
  return text;
}

// What the reader of a wrong answer needs to know: the fault that was in force, and what its numbers refer to.
std::string setting_lines(const ReportInput& input, const Anomaly& anomaly, const Painter& paint) {
  const History& history = *input.history;
  if (anomaly.culprit >= history.operation_count()) return {};
  std::vector<FaultBand> in_force = fault_bands(history);
  std::erase_if(in_force, [&](const FaultBand& band) { return !band.covers(history.invoked(anomaly.culprit)); });
  const std::string when =
      precedes_faults(input, anomaly) ? "no fault had begun" : fault_phase(history, in_force, anomaly.culprit);
  std::string text = when.empty() ? "" : paint.dim("when:") + " " + when + "\n";
  if (const std::string clients = client_numbers_text(input, anomaly); !clients.empty())
    text += paint.dim("clients:") + " " + clients + "\n";
  if (input.run && !input.run->directory.empty() && history.line(history.invoked(anomaly.culprit)) > 0)
    text += paint.dim("history:") + " " + outside(history_file(input), 1000) + " has the cited lines\n";
  return text;
}

std::string finding_details(const Conclusion& conclusion, const Painter& paint) {
  const ReportInput& input = conclusion.input;
  const std::vector<Finding>& found = conclusion.findings;
  std::string text;
  for (const std::string& gap : gap_lines_without_properties(input))
    text += paint.dim("not tested:") + " " + gap + "\n";
  for (const auto& [label, part] : qualifications(input))
    text += paint.dim(std::string(label) + ":") + " " + part + "\n";
  if (!found.empty()) text += cause_lines(found.front(), paint);
  for (std::size_t i = 1; i < std::min(found.size(), max_blocks); ++i) {
    text += paint.bold(headline_of(input, found[i])) + about(found[i], input) + "\n" + found[i].sentence + "\n" +
            cause_lines(found[i], paint);
  }
  if (found.size() > max_blocks) text += fmt::format("and {} more\n", found.size() - max_blocks);
  if (const Isolation* isolation = isolation_of(input); isolation != nullptr && !untested(*input.verdict)) {
    for (const std::string state : {"holds", "broken", "undecided"}) {
      const std::string names = levels_text(*isolation, state);
      if (!names.empty())
        text += paint.dim(state + ":") + " " + names +
                (state == "holds"    ? ", and all weaker\n"
                 : state == "broken" ? ", and all stronger\n"
                                     : "\n");
    }
  }
  if (!caveat(input).empty()) text += caveat(input) + "\n";
  if (const std::string hint = probe_hint(input); !hint.empty()) text += paint.dim("hint:") + " " + hint + "\n";
  if (!still_holding(input).empty()) text += paint.dim("consistency:") + " " + still_holding(input) + "\n";
  if (const Finding* finding = leading_node_finding(input)) {
    if (const std::string when = moment_text(input, finding->time); !when.empty())
      text +=
          paint.dim("when:") + " " + when + (finding->fault_before.empty() ? "" : ", " + finding->fault_before) + "\n";
    text += paint.dim("history:") + " " + history_words(input) + "\n";
  } else if (!found.empty() && found.front().anomaly != nullptr) {
    text += setting_lines(input, *found.front().anomaly, paint);
  }
  return text;
}

std::string run_details(const Conclusion& conclusion, const Painter& paint, bool is_verbose) {
  const ReportInput& input = conclusion.input;
  const std::vector<Property>& properties = conclusion.checks;
  std::string text =
      is_verbose ? properties_for_terminal(properties) : checks_for_terminal(properties, conclusion.sentence);
  if (const std::string held = held_faults_text(input); !held.empty())
    text += "  – The faults were held back for " + held + "\n";
  if (properties.empty()) {
    for (const std::string& excuse : excused_failures(*input.history)) text += paint.dim(excused_label) + excuse + "\n";
  }
  if (const std::string effect = effect_of(input); !effect.empty() && (properties.empty() || !is_verbose))
    text += paint.dim("effect:") + " " + effect + "\n";
  const RunRemarks remarks = input.run ? input.run->remarks : RunRemarks();
  const auto add_remark = [&](const char* label, const std::string& remark) {
    if (!remark.empty()) text += paint.dim(label) + " " + outside(remark, 1000) + "\n";
  };
  // The rows that were not tested are hidden beside a finding, and this one may explain it.
  if (!conclusion.findings.empty()) add_remark("quorum:", remarks.quorum);
  if (const std::string program = input.run ? tested_program(*input.run) : ""; !program.empty())
    text += paint.dim("system:") + " " + program + "\n";
  text += paint.dim("operations:") + " " + outcomes_text(*input.history) + "\n";
  add_remark("messages per operation:", remarks.messages_per_operation);
  add_remark("stable latencies:", remarks.stable_latencies);
  add_remark("warning:", remarks.warning);
  add_remark("keys of other runs:", remarks.keys_of_other_runs);
  if (!counters(input).empty()) text += paint.dim("exercised:") + " " + counters_text(input) + "\n";
  return text;
}

}  // namespace

std::string render_terminal(const Conclusion& conclusion, const TerminalStyle& style) {
  const ReportInput& input = conclusion.input;
  const Painter paint(tone(input), style);
  const std::vector<Finding>& found = conclusion.findings;
  std::string text =
      paint.bold(conclusion.headline) + (found.empty() ? about(input) : about(found.front(), input)) + "\n";
  text += conclusion.sentence + "\n";
  if (tone(input) == Tone::good && !style.verbose) {
    for (const LabelledLine& line : pass_lines(conclusion)) text += paint.dim(line.label) + " " + line.text + "\n";
  } else {
    text += finding_details(conclusion, paint) + run_details(conclusion, paint, style.verbose);
  }
  const std::string page = report_file(input);
  const std::vector<CommandLine>& repeating = conclusion.commands.lines;
  if (!page.empty() || !input.unwritten.empty()) {
    text += paint.dim("report:") + " " + (page.empty() ? "not written" : outside(page)) + "\n";
  } else if (!is_of_library(input)) {
    text += paint.dim("report:") + " none; --report FILE.html writes one\n";
  }
  if (!repeating.empty()) text += paint.dim("repro:") + "  " + repeating.front().line + "\n";
  return style.utf8 ? text : to_ascii(text);
}

}  // namespace faultline
