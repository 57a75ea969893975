// What a run observed of its nodes: each finding with the lines that show it.
#include <fmt/format.h>

#include "html_parts.hpp"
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

}  // namespace

void write_node_evidence(HtmlWriter& html, const ReportInput& input) {
  if (const Finding* first = leading_node_finding(input)) write_excerpt(html, *first);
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
    html.open("li").element("span", {{"class", "what"}}, "✗ " + outside(finding->detector));
    html.text(" ").value(spoken(finding->sentence));
    const std::string when =
        moment_text(input, finding->time) + (finding->fault_before.empty() ? "" : ", ") + finding->fault_before;
    html.open("details").value_element("summary", {}, when.empty() ? "Evidence" : when);
    write_excerpt(html, *finding);
    html.close("details").close("li");
  }
  html.close("ul").close("section").line_break();
}

}  // namespace faultline::reports
