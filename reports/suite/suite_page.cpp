// The suite's page: the problems, the list of tests, and beside it the first problem or the test that the reader has chosen.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "campaign/campaign_parts.hpp"
#include "campaign/changes.hpp"
#include "history/base/phrases.hpp"
#include "html/html_broken_rule.hpp"
#include "html/html_parts.hpp"
#include "html/style_sheet.hpp"
#include "pictures/lanes_svg.hpp"
#include "shell.hpp"
#include "suite_report.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr const char* suite_rules = R"css(
.suite{display:grid;grid-template-columns:minmax(0,380px) minmax(0,1fr);gap:10px 34px;margin-top:16px;border-top:1px solid var(--line)}
.suite nav h2{margin:14px 8px 4px}
.suite nav a{display:grid;grid-template-columns:20px minmax(0,1fr);padding:3px 8px;text-decoration:none}
.suite nav a:hover{background:var(--panel)}
.suite nav a.bad{background:var(--bad-fill);font-weight:650}
.suite b{color:var(--tone)}
.suite small{color:var(--soft);font-weight:400;white-space:nowrap}
.suite article{display:none;margin:16px 0 36px;scroll-margin-top:16px}
.suite article:target,.suite main:not(:has(:target)) article.shown{display:block}
.suite article>h2{font-size:19px;line-height:1.35;color:var(--text)}
.suite article>p,.suite .commands{margin:8px 0}
.suite .story{margin:12px 0}
.suite .story li:last-child{color:var(--bad)}
.suite:has(.rule-evidence){grid-template-columns:minmax(0,310px) minmax(0,1fr)}
.suite article:has(.rule-evidence)>h2{color:var(--bad)}
.suite .sentence{font-size:17px}
.suite article>p{overflow-wrap:anywhere}
.suite main>details pre{white-space:pre-wrap;overflow-wrap:anywhere}
.problems{margin:14px 0;padding-left:28px}
.problems li{margin:8px 0;overflow-wrap:anywhere}
.problems a{font-weight:650;color:var(--tone)}
.problems p{margin:0}
@media (max-width:900px){.suite{display:flex;flex-direction:column-reverse}}
)css";

std::string suite_tone(const SuiteReport& report) {
  switch (report.exit_code()) {
    case 0: return "good";
    case 1: return "bad";
    case 2: return "unknown";
    default: return "broken";
  }
}

void write_problem_list(HtmlWriter& html, const SuiteReport& report) {
  if (report.problems.empty()) return;
  html.open("ol", {{"class", "problems"}, {"aria-label", "Problems"}});
  for (const SuiteProblem& problem : report.problems) {
    html.open("li", {{"class", problem.is_known ? "unknown" : "bad"}});
    html.element("a", {{"href", "#" + problem.id}}, fmt::format("✗ {}", report.title_of(problem)));
    if (problem.is_known) html.text(" · known");
    if (const auto blocked = report.tests_blocked_by(problem); !blocked.empty())
      html.text(" · blocks " + counted(blocked.size(), "test"));
    html.value_element("p", {}, spoken(problem.sentence)).close("li");
  }
  html.close("ol");
}

void write_test_list(HtmlWriter& html, const SuiteReport& report) {
  html.open("nav", {{"aria-label", "Tests"}});
  std::string_view topic;
  for (const SuiteTest& test : report.tests) {
    if (std::exchange(topic, test.topic) != test.topic) html.element("h2", {}, topic);
    const SuiteStateWords& words = words_of(test.state());
    html.open("a", {{"href", fmt::format("#{}", test.name)}, {"class", std::string(words.tone)}});
    html.element("b", {{"title", std::string(words.text)}}, words.glyph).open("span").text(test.title).text(" ");
    if (test.state() != SuiteState::failed)
      html.element("small", {}, test.state() == SuiteState::known ? "known" : test.note());
    html.close("span").close("a").line_break();
  }
  html.close("nav");
}

void write_test_steps(HtmlWriter& html, const SuiteProblem& failure) {
  const std::vector<FindingAccount::Step>& steps = failure.account.steps;
  if (steps.size() < 2 || failure.history == nullptr) return;
  html.open("figure", {{"class", "wide"}});
  draw_lanes(html, *failure.history, failure.account, failure.first_drawn_step, 860);
  html.element("figcaption", {{"class", "legend"}},
               "Time is not to scale. Arrows are some of the messages: × is a lost one, and a red one was held back.");
  html.close("figure").open("ol", {{"class", "story"}});
  for (const FindingAccount::Step& step : steps) html.value_element("li", {}, outside(step.text, 600) + ".");
  html.close("ol");
}

void write_test_failure(HtmlWriter& html, const SuiteProblem& failure) {
  write_test_steps(html, failure);
  html.open("ul", {{"class", "commands"}}).open("li");
  html.value_element("code", {{"class", "cmd"}}, harmless(failure.command)).close("li").close("ul");
  html.open("p").text(failure.evidence()).text(" ");
  html.element("a", {{"href", failure.directory + "/report.html"}}, "The run's page");
  html.text(" has the evidence, and the logs of the nodes.").close("p");
}

void write_variant_rows(HtmlWriter& html, const SuiteTest& test, bool only_gaps) {
  for (const SuiteVariant& variant : test.variants) {
    if (only_gaps && (variant.detail.empty() || !variant.blocked_by.empty())) continue;
    const SuiteStateWords& words = words_of(variant.state);
    html.open("tr", {{"class", std::string(words.tone)}});
    html.element("td", {{"class", "mono"}}, fmt::format("{}:{}", test.name, variant.name));
    html.open("td", {{"class", "word"}}).element("b", {}, words.glyph).text(" ").text(words.text).close("td");
    const bool lists_facts = variant.state == SuiteState::passed && variant.detail.empty();
    html.value_element("td", {},
                       lists_facts ? fmt::format("Seen: {}.", fmt::join(variant.facts, "; ")) : spoken(variant.detail))
        .close("tr");
  }
}

// The messages show the cause, so the steps that provoked it are folded.
void write_rule_problem(HtmlWriter& html, const SuiteProblem& problem) {
  const RuleViolation& violation = *problem.violation;
  const std::string page = problem.directory + "/report.html";
  html.value_element("p", {{"class", "sentence"}}, spoken(violation.sentence));
  write_rule_advice(html, violation, problem.command, problem.evidence());
  write_rule_evidence(html, violation, {.consequences = problem.consequences, .history_link = page + "#others"});
  if (problem.history != nullptr && problem.account.steps.size() >= 2) {
    write_test_steps(html.open("details").element("summary", {}, "The steps of " + outside(problem.played)), problem);
    html.close("details");
  }
  html.open("p").element("a", {{"href", page}}, "The run's page");
  html.text(" has the history, and the logs of the nodes.").close("p");
}

void write_problem(HtmlWriter& html, const SuiteReport& report, const SuiteProblem& problem) {
  const SuiteTest* test = report.test_of(problem);
  html.open("article", {{"id", problem.id}, {"class", &problem == &report.problems.front() ? "shown" : ""}});
  html.element("h2", {}, fmt::format("✗ {}", report.title_of(problem)));
  if (problem.violation) {
    write_rule_problem(html, problem);
  } else {
    if (test != nullptr) html.element("p", {}, fmt::format("{} {}. {}", test->story, test->source, test->advice));
    write_test_failure(html, problem);
  }
  if (test != nullptr) {
    write_variant_rows(html.open("table"), *test, false);
    html.close("table");
  }
  html.close("article").line_break();
}

void write_test(HtmlWriter& html, const SuiteTest& test) {
  html.open("article", {{"id", std::string(test.name)}});
  html.element("h2", {}, test.title).element("p", {}, fmt::format("{} {}.", test.story, test.source));
  if (const std::string& blocker = test.leading_variant().blocked_by; !blocker.empty())
    html.open("p")
        .text("This test can tell nothing until ")
        .element("a", {{"href", "#" + blocker}}, blocker)
        .text(" is fixed.")
        .close("p");
  write_variant_rows(html.open("table"), test, false);
  html.close("table").close("article").line_break();
}

void write_suite_note(HtmlWriter& html, std::string_view note) {
  const std::vector<std::string> lines = split(note, '\n');
  if (lines.empty()) return;
  html.value_element("p", {}, spoken(lines.front()));
  if (lines.size() == 1) return;
  html.open("figure", {{"class", "excerpt"}}).open("pre");
  for (const std::string& line : std::span(lines).subspan(1)) html.value(outside(line, 1000)).line_break();
  html.close("pre").close("figure");
}

void write_suite_summary(HtmlWriter& html, const SuiteReport& report) {
  html.open("article", {{"class", "shown"}}).element("h2", {}, report.counts_text());
  if (const std::string reason = why_no_pass(report); !reason.empty())
    html.value_element("p", {{"class", "caveat"}}, "This is no pass: " + reason + ".");
  html.element("p", {},
               "A test passes if its decisive fact was seen, and no harm followed. Choose one to see what it does.");
  for (const std::string& note : report.notes) write_suite_note(html, note);
  for (const CampaignFinding& finding : report.findings) {
    html.open("p").element("a", {{"href", finding.page}}, "Finding " + finding.id);
    html.text(finding.state == FindingState::known ? ", known: " : ": ").value(spoken(finding.cause)).close("p");
  }
  html.open("table");
  for (const SuiteTest& test : report.tests) write_variant_rows(html, test, true);
  html.close("table").close("article");
}

}  // namespace

std::string render_suite_html(const SuiteReport& report) {
  const std::string title = report.headline(), colour = suite_tone(report);
  HtmlWriter html;
  html.doctype().open("html", {{"lang", "en"}}).line_break();
  write_head(html, {title + " · " + outside(report.system, 40) + " · Faultline", colour,
                    style_sheet() + broken_rule_style() + suite_rules, campaign_script()});
  html.open("body").open("div", {{"class", "page"}});
  html.open("header", {{"class", "verdict " + colour}}).element("h1", {}, title);
  html.value_element("p", {}, fmt::format("{} · {} · {:.0f} s", report.scope(), report.counts_text(), report.seconds))
      .close("header");
  write_changes(html, suite_changes(report));
  for (const std::string& caveat : report.caveats()) html.value_element("p", {{"class", "caveat"}}, caveat);
  write_problem_list(html, report);
  html.open("div", {{"class", "suite"}});
  write_test_list(html, report);
  html.open("main");
  for (const SuiteProblem& problem : report.problems) write_problem(html, report, problem);
  for (const SuiteTest& test : report.tests) {
    if (report.problem_of(test) == nullptr) write_test(html, test);
  }
  write_suite_summary(html, report);
  write_known_tables(html, report.findings);
  html.close("main").close("div").close("div").script(campaign_script()).close("body").close("html").line_break();
  return html.take();
}

}  // namespace faultline::reports
