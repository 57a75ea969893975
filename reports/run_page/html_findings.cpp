// What a run observed of its nodes: each finding with the lines that show it.

#include <algorithm>

#include "commands.hpp"
#include "html/html_broken_rule.hpp"
#include "html/html_parts.hpp"
#include "properties/program_properties.hpp"
#include "run/experience.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

void write_excerpt(HtmlWriter& html, const Finding& finding) {
  if (finding.evidence.empty()) return;
  html.open("figure", {{"class", "excerpt"}}).element("figcaption", {{"class", "legend"}}, evidence_title(finding));
  html.open("pre");
  for (const std::string& line : finding.evidence) {
    line == finding.key_line ? html.value_element("strong", {}, outside(line, 500)) : html.value(outside(line, 500));
    html.line_break();
  }
  html.close("pre").close("figure").line_break();
}

void write_stack(HtmlWriter& html, const Finding& finding) {
  constexpr std::size_t most_unfolded_lines = 30;
  if (finding.stack.empty()) return;
  const auto is_in_excerpt = [&](const std::string& line) { return std::ranges::count(finding.evidence, line) > 0; };
  const bool repeats_excerpt = 2 * std::ranges::count_if(finding.stack, is_in_excerpt) > std::ssize(finding.stack);
  const bool is_folded = finding.stack.size() > most_unfolded_lines || repeats_excerpt;
  if (is_folded) html.open("details").element("summary", {}, "Stack");
  html.open("figure", {{"class", "excerpt"}});
  if (!is_folded) html.element("figcaption", {{"class", "legend"}}, "Stack");
  html.open("pre");
  for (const std::string& line : finding.stack) html.value(outside(line, 500)).line_break();
  html.close("pre").close("figure");
  if (is_folded) html.close("details");
}

void draw_named_operations(HtmlWriter& html, const History& history, const Finding& finding) {
  if (finding.operations.empty()) return;
  html.open("div", {{"class", "evidence"}});
  write_timelines(html, history, as_anomaly(finding), "property-" + finding.signature);
  html.close("div");
}

void write_observations(HtmlWriter& html, const History& history, const Finding& finding) {
  draw_named_operations(html, history, finding);
  write_excerpt(html, finding);
  write_stack(html, finding);
  if (finding.consequences.empty()) return;
  html.element("p", {{"class", "legend"}}, "Consequences").open("ul");
  for (const std::string& sentence : finding.consequences) html.value_element("li", {}, spoken(sentence));
  html.close("ul").line_break();
}

// The contradictions in the history if the page lists some, or else the whole history.
std::string link_to_history(const ReportInput& input) {
  if (leading_anomaly(input) != nullptr) return "#contradiction";
  if (!ordered_anomalies(input).empty() && rollback_in(input) == nullptr) return "#others";
  return input.history->operation_count() > 0 ? "#history" : "";
}

}  // namespace

void write_leading_rule(HtmlWriter& html, const ReportInput& input) {
  const Finding* finding = leading_node_finding(input);
  if (finding == nullptr || !finding->violation) return;
  const Commands page = commands_from_page(input);
  write_rule_advice(html, *finding->violation);
  if (!page.lines.empty()) write_commands(html, std::span(page.lines).first(1), page.directory);
  write_rule_evidence(
      html, *finding->violation,
      {.consequences = finding->consequences, .history_link = link_to_history(input), .heading_tag = "h2"});
}

void write_node_evidence(HtmlWriter& html, const ReportInput& input) {
  const Finding* first = leading_node_finding(input);
  if (first != nullptr && !first->violation) write_observations(html, *input.history, *first);
}

void write_node_findings(HtmlWriter& html, const ReportInput& input) {
  std::vector<const Finding*> others;
  for (const Finding& finding : input.observed) {
    if (finding.is_of_nodes() && &finding != leading_node_finding(input)) others.push_back(&finding);
  }
  if (others.empty()) return;
  html.open("section", {{"aria-labelledby", "observed"}}).element("h2", {{"id", "observed"}}, "Also observed");
  html.open("ul", {{"class", "others"}});
  for (const Finding* finding : others) {
    const std::string title = finding->violation ? node_headline(*finding) : "✗ " + outside(finding->detector);
    html.open("li").element("span", {{"class", "what"}}, title);
    html.text(" ").value(spoken(finding->sentence));
    const std::string when =
        moment_text(input, finding->time) + (finding->fault_before.empty() ? "" : ", ") + finding->fault_before;
    html.open("details").value_element("summary", {}, when.empty() ? "Evidence" : when);
    if (!finding->cause.empty())
      html.open("p").text("Cause: ").value_element("code", {}, outside(finding->cause, 200)).close("p");
    if (finding->violation) {
      write_rule_advice(html, *finding->violation);
      write_rule_evidence(html, *finding->violation,
                          {.consequences = finding->consequences, .history_link = link_to_history(input)});
    } else {
      write_observations(html, *input.history, *finding);
    }
    html.close("details").close("li");
  }
  html.close("ul").close("section").line_break();
}

}  // namespace faultline::reports
