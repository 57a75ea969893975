// junit.xml: one testcase for the verdict, and one for each further finding. A violation is a failure, an unknown
// verdict is skipped with its reason and never passes, a broken harness is an error.
#include <chrono>
#include <ranges>
#include <string>
#include <vector>

#include "conclusion.hpp"
#include "junit_file.hpp"
#include "prefix_lines.hpp"
#include "properties/property_list.hpp"
#include "run/goal_list.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

std::string class_name(const ReportInput& input) {
  if (!input.run) return input.verdict && !input.verdict->model.empty() ? outside(input.verdict->model) : "check";
  std::string nemesis;
  for (const std::string& name : input.run->nemesis) nemesis += (nemesis.empty() ? "" : "+") + outside(name, 40);
  return outside(input.run->workload) + " × " + (nemesis.empty() ? "no nemesis" : nemesis);
}

std::string command_lines(const Commands& commands) {
  std::string lines;
  for (const CommandLine& command : commands.lines) lines += command.line + "\n";
  return commands.directory.empty() ? lines : lines + commands.directory + "\n";
}

JunitResult junit_failure_of(const ReportInput& input, const Finding& finding, const std::string& message,
                             const std::string& last_lines) {
  constexpr std::size_t most_frames = 40;
  std::string body;
  if (const std::string cause = cause_beyond_class(finding); !cause.empty()) body += "cause: " + cause + "\n";
  if (finding.violation) body += node_headline(finding) + "\n";
  if (const std::string advice = advice_line(finding); !advice.empty()) body += "advice: " + advice + "\n";
  if (finding.violation && !finding.evidence.empty()) body += evidence_title(finding) + ":\n";
  if (finding.anomaly != nullptr) body += prefix_lines(*input.history, *finding.anomaly);
  for (const std::string& line : finding.evidence) body += "| " + outside(line, 500) + "\n";
  if (!finding.stack.empty()) body += "stack:\n";
  for (const std::string& line : top_of_stack(finding, most_frames)) body += "| " + line + "\n";
  for (const std::string& sentence : finding.consequences) body += "consequence: " + spoken(sentence) + "\n";
  return {JunitResult::Kind::failure, outside(finding.detector), message, body + last_lines};
}

JunitResult junit_result_of(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  switch (tone(input)) {
    case Tone::good: return {};
    case Tone::broken:
      return {JunitResult::Kind::error, "harness", conclusion.sentence, command_lines(conclusion.commands)};
    case Tone::unknown: return {JunitResult::Kind::skipped, "", conclusion.sentence};
    case Tone::bad: break;
  }
  return junit_failure_of(input, conclusion.findings.front(), conclusion.sentence, command_lines(conclusion.commands));
}

}  // namespace

std::string render_junit(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  JunitProperties properties;
  if (input.run) {
    properties = {{"seed", std::to_string(input.run->seed)},
                  {"run", outside(input.run->directory)},
                  {"target", outside(input.run->target)}};
  }
  properties.emplace_back("operations", outcomes_text(*input.history));
  for (const std::string& gap : gap_lines(input)) properties.emplace_back("not tested", gap);
  for (const auto& [label, part] : qualifications(input)) properties.emplace_back(label, spoken(part));
  properties.append_range(properties_for_junit(conclusion.checks));

  const double time = input.verdict ? std::chrono::duration<double>(input.verdict->cost.time).count() : 0;
  std::vector<JunitCase> cases{{class_name(input), std::string(property(input)), junit_result_of(conclusion), time}};
  for (const Finding& finding : conclusion.findings | std::views::drop(1))
    cases.push_back(
        {class_name(input), outside(finding.cause, 500), junit_failure_of(input, finding, finding.sentence, "")});
  return junit_file("faultline", properties, cases, time);
}

}  // namespace faultline
