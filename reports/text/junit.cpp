// junit.xml: one testcase for the verdict, and one for each further finding. A violation is a failure, an unknown
// verdict is skipped with its reason and never passes, a broken harness is an error. Everything is escaped; what XML 1.0
// forbids never gets here, for it is spelled out.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "conclusion.hpp"
#include "escapes.hpp"
#include "history/base/phrases.hpp"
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

// Keeps the line breaks of a text made of lines, each of them harmless.
std::string xml_lines(std::string_view text) {
  std::string out;
  for (const std::string& line : split(text, '\n')) out += xml(line) + "\n";
  return out;
}

std::string command_lines(const ReportInput& input) {
  std::string lines;
  for (const Command& command : commands(input)) lines += command.line + "\n";
  return lines;
}

std::string failure_element(const ReportInput& input, const Finding& finding, const std::string& message,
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
  return fmt::format("      <failure type=\"{}\" message=\"{}\">{}</failure>\n", xml(outside(finding.detector)),
                     xml(message), xml_lines(body + last_lines));
}

std::string result_element(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const std::string message = xml(conclusion.sentence);
  const std::string body = command_lines(input);
  switch (tone(input)) {
    case Tone::good: return {};
    case Tone::broken:
      return fmt::format("      <error type=\"harness\" message=\"{}\">{}</error>\n", message, xml_lines(body));
    case Tone::unknown: return fmt::format("      <skipped message=\"{}\"/>\n", message);
    case Tone::bad: break;
  }
  return failure_element(input, conclusion.findings.front(), conclusion.sentence, body);
}

}  // namespace

std::string render_junit(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const Tone t = tone(input);
  const auto one_if = [&](Tone wanted) { return t == wanted ? 1 : 0; };
  const double time = input.verdict ? std::chrono::duration<double>(input.verdict->cost.time).count() : 0;
  const std::vector<Finding>& found = conclusion.findings;
  const std::string counts = fmt::format("tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\" time=\"{:.3f}\"",
                                         std::max<std::size_t>(found.size(), 1), found.size(), one_if(Tone::broken),
                                         one_if(Tone::unknown), time);
  std::string text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  text += fmt::format("<testsuites name=\"faultline\" {}>\n  <testsuite name=\"faultline\" {}>\n", counts, counts);
  const auto add_property = [&text](std::string_view name, std::string_view value) {
    text += fmt::format("      <property name=\"{}\" value=\"{}\"/>\n", name, value);
  };
  text += "    <properties>\n";
  if (input.run) {
    add_property("seed", std::to_string(input.run->seed));
    add_property("run", xml(outside(input.run->directory)));
    add_property("target", xml(outside(input.run->target)));
  }
  add_property("operations", outcomes_text(*input.history));
  for (const std::string& gap : gap_lines(input)) add_property("not tested", xml(gap));
  for (const auto& [label, part] : qualifications(input)) add_property(label, xml(spoken(part)));
  text += properties_for_junit(conclusion.checks);
  text += "    </properties>\n";
  text += fmt::format("    <testcase classname=\"{}\" name=\"{}\" time=\"{:.3f}\">\n", xml(class_name(input)),
                      property(input), time);
  text += result_element(conclusion) + "    </testcase>\n";
  for (std::size_t i = 1; i < found.size(); ++i) {
    text += fmt::format("    <testcase classname=\"{}\" name=\"{}\" time=\"0.000\">\n", xml(class_name(input)),
                        xml(outside(found[i].cause, 500)));
    text += failure_element(input, found[i], found[i].sentence, "") + "    </testcase>\n";
  }
  return text + "  </testsuite>\n</testsuites>\n";
}

}  // namespace faultline
