// report.html: one file, no request. A reader with nothing but this page can tell which operations contradict and why.
//
// From verdict to reproduction it is static: complete in mail, in print and with scripts off. Behind it stand the whole history as data
// and the shell (reports/web), which draws it. The content security policy names the hashes of the only style sheet and the only script
// and forbids everything else, so that nothing a system under test may have put into a value can load or run; values reach the script as
// data alone, and it may only ever make text of them.
#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "facts.hpp"
#include "html_broken_rule.hpp"
#include "html_checks.hpp"
#include "html_parts.hpp"
#include "html_writer.hpp"
#include "isolation.hpp"
#include "page_data/page_data.hpp"
#include "pictures/member_lanes_svg.hpp"
#include "properties/property_list.hpp"
#include "run/goal_list.hpp"
#include "run/member_notes.hpp"
#include "shell.hpp"
#include "story.hpp"
#include "style_sheet.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

std::string page_title(const ReportInput& input) {
  std::string title = headline(input);
  if (effective_verdict(input) == VerdictKind::invalid) {
    const Finding finding = findings(input).front();
    if (!finding.key.is_null()) title += " · " + show_key(finding.key, 40);
    if (!went_unnoticed(input)) title += " · " + outside(finding.detector, 40);
  }
  if (input.run) title += " · " + outside(input.run->workload, 40) + " on " + outside(input.run->target, 40);
  return title + " · Faultline";
}

void write_body(HtmlWriter& html, const ReportInput& input) {
  const Tone t = tone(input);
  const bool invalid = effective_verdict(input) == VerdictKind::invalid && leading_anomaly(input) != nullptr;
  html.open("body").open("div", {{"class", "page"}}).line_break();
  html.open("header", {{"class", "verdict " + std::string(tone_class(t))}}).element("h1", {}, headline(input));
  html.value_element("p", {}, scope(input)).close("header").line_break();
  html.open("main", {{"data-folder", outside(run_folder(input), 1000)}});
  write_sentence(html, input);
  write_leading_rule(html, input);
  if (!caveat(input).empty()) html.element("p", {{"class", "caveat"}}, caveat(input));
  for (const std::string& gap : gap_lines_without_properties(input))
    html.value_element("p", {{"class", "caveat"}}, "Not tested: " + gap);
  // The evidence of a finding must fit the first screen.
  const bool is_deployment = !member_notes(*input.history).empty();
  const bool opens_with_list = t != Tone::bad || is_deployment;
  if (opens_with_list) write_checks(html, run_properties(input));
  if (is_deployment) write_member_lanes(html, *input.history);
  if (!invalid && !is_deployment) write_account(html, input);
  write_facts(html, input);
  if (invalid) {
    write_evidence(html, *input.history, *leading_anomaly(input), "main", true);
  } else if (!went_unnoticed(input)) {
    html.open("div", {{"class", "first"}});
    write_coverage(html, input);
    html.close("div");
  }
  if (invalid && !is_deployment) write_account(html, input);
  write_node_evidence(html, input);
  if (!opens_with_list) write_checks(html, run_properties(input));
  write_reproduce(html, input);
  write_node_findings(html, input);
  if (input.account.steps.size() < 2) write_story(html, input);
  if (const Isolation* isolation = isolation_of(input)) write_levels(html, *isolation);
  write_others(html, input);
  if (const std::string hint = probe_hint(input); !hint.empty()) html.element("p", {}, "Hint: " + hint + ".");
  write_experience(html, input);
  write_legal_order(html, input);
  // The shell fills it; without scripts it stays away.
  html.open("section", {{"id", "history"}, {"hidden", "hidden"}, {"aria-labelledby", "history-title"}});
  html.element("h2", {{"id", "history-title"}}, "Whole history").close("section").line_break();
  write_faults(html, input);
  if (invalid || went_unnoticed(input)) write_coverage(html, input);
  if (!went_unnoticed(input)) write_keys(html, input);
  write_configuration(html, input);
  write_remarks(html, input);
  html.close("main");
  html.element("footer", {},
               "Faultline: fault injection and linearizability checking for distributed systems. This page loads "
               "nothing and sends nothing.");
  html.close("div").line_break();
}

}  // namespace

void write_html(const ReportInput& input, const ReportSink& sink) {
  HtmlWriter html;
  html.doctype().open("html", {{"lang", "en"}}).line_break();
  std::string css = style_sheet();
  if (std::ranges::any_of(input.observed, [](const Finding& finding) { return finding.violation != nullptr; }))
    css += broken_rule_style();
  write_head(html, {page_title(input), tone_class(tone(input)), css, shell_script()});
  write_body(html, input);
  html.open("script", {{"type", "application/octet-stream;base64"}, {"id", "faultline-data"}});
  sink(html.take_piece());
  write_page_data(input, sink);
  html.close("script").line_break().script(shell_script()).line_break();
  html.close("body").close("html").line_break();
  sink(html.take());
}

std::string render_html(const ReportInput& input) {
  std::string page;
  write_html(input, [&page](std::string_view piece) { page += piece; });
  return page;
}

}  // namespace faultline
