// Workflow commands of GitHub Actions. The runner reads every line of output that begins with "::", so no value may
// begin a line: line breaks are spelled out before, and the percent escapes of the command syntax come last.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <vector>

#include "conclusion.hpp"
#include "escapes.hpp"
#include "run/goal_list.hpp"
#include "story.hpp"
#include "text/annotation_lines.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

std::string line(std::string_view title, std::string_view message) {
  return fmt::format("::error title={}::{}\n", workflow_text(title, true), workflow_text(message, false));
}

std::string gap_warning(const ReportInput& input) {
  const std::vector<std::string> gaps = gap_lines(input);
  if (gaps.empty()) return {};
  return "::warning title=Not tested::" + workflow_text(fmt::to_string(fmt::join(gaps, "; ")), false) + "\n";
}

}  // namespace

std::string render_annotations(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  if (tone(input) == Tone::good) return gap_warning(input);
  std::vector<Finding> found = conclusion.findings;
  if (found.empty()) return line(conclusion.headline, conclusion.sentence);
  std::vector<std::string> lines;
  const auto add_line = [&](const Finding& finding) {
    const std::string key = finding.key.is_null() ? "" : " " + show_key(finding.key, 80);
    const std::string sentence = lines.empty() ? conclusion.sentence : finding.sentence;
    lines.push_back(line(headline_of(input, finding) + key + " " + outside(finding.detector), sentence));
  };
  for (const Finding& finding : found) add_line(finding);
  // The other anomalies repeat these causes on other keys.
  for (const Anomaly& anomaly : input.verdict->anomalies) {
    if (std::ranges::find(found, &anomaly, &Finding::anomaly) != found.end()) continue;
    add_line({.detector = anomaly.name, .sentence = spoken(anomaly.sentence), .key = anomaly.key});
  }
  return first_annotations(lines, conclusion.headline);
}

}  // namespace faultline
