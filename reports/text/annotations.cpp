// Workflow commands of GitHub Actions. The runner reads every line of output that begins with "::", so no value may
// begin a line: line breaks are spelled out before, and the percent escapes of the command syntax come last.
#include <fmt/format.h>

#include <string>
#include <vector>

#include "escapes.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t max_annotations = 10;  // the runner keeps that many of a step

std::string line(std::string_view title, std::string_view message) {
  return fmt::format("::error title={}::{}\n", workflow_text(title, true), workflow_text(message, false));
}

}  // namespace

std::string render_annotations(const ReportInput& input) {
  if (tone(input) == Tone::good) return {};
  std::vector<Finding> found =
      effective_verdict(input) == VerdictKind::invalid ? findings(input) : std::vector<Finding>();
  if (found.empty()) return line(headline(input), contradiction(input));
  // One line per anomaly, not per class: each is another key.
  std::vector<std::string> lines;
  const auto& anomalies = input.verdict->anomalies;
  const std::size_t of_history =
      leading_node_finding(input) != nullptr ? 0 : std::max<std::size_t>(anomalies.size(), 1);
  for (std::size_t i = 0; i < std::min(of_history, max_annotations); ++i) {
    const std::string name = anomalies.empty() ? found.front().detector : anomalies[i].name;
    const Value key = anomalies.empty() ? found.front().key : anomalies[i].key;
    const std::string sentence = i == 0 ? contradiction(input) : spoken(anomalies[i].sentence);
    lines.push_back(
        line(headline(input) + (key.is_null() ? "" : " " + show_key(key, 80)) + " " + outside(name), sentence));
  }
  std::size_t total = of_history;
  for (const Finding& finding : found) {
    if (!finding.is_of_nodes()) continue;
    lines.push_back(line(node_headline(finding) + " " + outside(finding.detector), finding.sentence));
    ++total;
  }
  const std::size_t shown = total > max_annotations ? max_annotations - 1 : total;
  std::string text;
  for (std::size_t i = 0; i < shown; ++i) text += lines[i];
  if (total > shown) text += line(headline(input), fmt::format("and {} more", total - shown));
  return text;
}

}  // namespace faultline
