// The page of a suite. Its first screen says what broke and whether that is new: the first new finding, with its picture
// and its command, beside a square for each test.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <span>

#include "campaign/campaign_parts.hpp"
#include "campaign/changes.hpp"
#include "campaign/html_overview.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "html/frame.hpp"
#include "html/html_account.hpp"
#include "html/html_broken_rule.hpp"
#include "raft_situation_lines.hpp"
#include "steps/finding_pictures.hpp"
#include "suite_lines.hpp"
#include "suite_report.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr const char* suite_rules = R"css(
#all-tests{columns:2 480px;column-gap:var(--gap);padding-top:var(--gap)}
#all-tests>.tab-title{column-span:all}
#all-tests>.card{margin:0 0 var(--gap);break-inside:avoid}
.test{margin:0;border-top:1px solid var(--faint)}
.test>summary{display:flex;gap:8px;align-items:baseline;padding:4px 0;color:var(--text);font-size:14px}
.test>summary b{flex:none;width:1.1em;color:var(--tone)}
.test>summary>span{flex:1;display:flex;flex-wrap:wrap;justify-content:space-between;gap:0 14px}
.test>summary small{color:var(--soft);font-size:13px}
.test>summary::after{content:"▸";color:var(--soft)}
.test[open]>summary::after{content:"▾"}
.test[open]{padding-bottom:10px}
.variants td{font-size:13px}
.variants td:first-child{width:30%}
.variants b{color:var(--tone)}
)css";

std::string_view suite_tone(const SuiteReport& report) {
  switch (report.exit_code()) {
    case 0: return "good";
    case 1: return "bad";
    case 2: return "unknown";
    default: return "broken";
  }
}

// Null if every finding is known.
const SuiteProblem* first_new_problem(const SuiteReport& report) {
  const auto found = std::ranges::find(report.problems, false, &SuiteProblem::is_known);
  return found == report.problems.end() ? nullptr : &*found;
}

std::string since_baseline(const SuiteReport& report, const SuiteProblem& problem) {
  if (!report.comparison || std::ranges::count(report.comparison->newly_failing, problem.id) == 0) return {};
  const std::string& commit = report.comparison->earlier_commit;
  return " That test passed in the baseline" + (commit.empty() ? "" : ", at commit " + outside(commit, 40)) + ".";
}

std::string page_sentence(const SuiteReport& report) {
  const std::string passed = report.passed_text() + ".";
  if (const SuiteProblem* problem = first_new_problem(report)) {
    const std::string earlier = since_baseline(report, *problem);
    return report.title_of(*problem) + "." + (earlier.empty() ? " " + passed : earlier);
  }
  if (const auto further = report.further_findings(); !further.empty())
    return finding_title(*further.front()) + ". " + passed;
  if (!report.refused().empty()) return refusal_sentence(report.refused().front());
  if (const std::string reason = why_no_pass(report); !reason.empty()) return "This is no pass: " + reason + ".";
  if (const std::string next = report.next_step(); !next.empty()) return passed + " " + next;
  const bool has_headline_count = report.verdict_words().second.empty();
  const bool is_as_before = report.comparison && report.comparison->newly_failing.empty() &&
                            report.comparison->unconfirmed.empty() && report.comparison->accepted.empty();
  if (is_as_before) return "No test that passed in the baseline fails now." + (has_headline_count ? "" : " " + passed);
  return has_headline_count ? "No test has a finding." : passed;
}

// Variants with the same result share a row.
void write_variant_table(HtmlWriter& html, const SuiteTest& test) {
  const auto detail_of = [](const SuiteVariant& variant) {
    const bool lists_facts = variant.state == SuiteState::passed && variant.detail.empty() && !variant.facts.empty();
    return lists_facts ? fmt::format("Seen: {}.", fmt::join(variant.facts, "; ")) : spoken(variant.detail);
  };
  std::vector<SuiteVariant> left = test.variants;
  html.open("table", {{"class", "variants"}});
  while (!left.empty()) {
    const SuiteStateWords& words = words_of(left.front().state);
    const auto result = std::pair(left.front().state, detail_of(left.front()));
    std::vector<std::string> names;
    std::erase_if(left, [&](const SuiteVariant& one) {
      const bool is_same = std::pair(one.state, detail_of(one)) == result;
      if (is_same) names.push_back(fmt::format("{}:{}", test.name, one.name));
      return is_same;
    });
    html.open("tr", {{"class", std::string(words.tone)}}).element("td", {{"class", "mono"}}, join(names, ", "));
    html.open("td").element("b", {}, fmt::format("{} {}", words.glyph, words.text));
    html.text(result.second.empty() ? "" : ": ").value(result.second).close("td").close("tr");
  }
  html.close("table");
}

void write_problem_folds(HtmlWriter& html, const SuiteReport& report, const SuiteProblem& problem) {
  const std::string page = problem.directory + "/report.html";
  html.open("div", {{"class", "folds"}});
  if (problem.violation) {
    write_rule_fold(html, *problem.violation, {.consequences = problem.consequences, .history_link = page + "#others"});
    write_fold(html, "The steps of the test", [&](HtmlWriter& fold) {
      draw_step_picture(fold, picture_of_account(problem.account, report.title_of(problem)));
    });
  } else {
    write_message_fold(html, problem.account);
  }
  if (const SuiteTest* test = report.test_of(problem)) {
    write_fold(html, "The test", [test](HtmlWriter& fold) {
      write_variant_table(fold.element("p", {}, fmt::format("{}. {}", test->title, test->story)), *test);
    });
  }
  if (is_relative_link(page)) html.element("a", {{"href", page}}, "The whole run, with the nodes' logs");
  html.close("div");
}

void write_problem_evidence(HtmlWriter& html, const SuiteReport& report, const SuiteProblem& problem) {
  html.value_element("p", {{"class", "lead"}},
                     spoken(problem.violation ? problem.violation->sentence : problem.sentence));
  if (problem.violation) {
    write_rule_advice(html, *problem.violation, problem.has_advice_of_test ? report.advice_for(problem) : "");
    draw_step_picture(html, picture_of_rule(*problem.violation));
  } else {
    if (const std::string advice = report.advice_for(problem); !advice.empty())
      html.element("p", {{"class", "advice"}}, advice);
    const std::vector<FindingAccount::Step>& steps = problem.account.steps;
    const bool repeats_sentence = !steps.empty() && steps.back().text == without_full_stop(problem.sentence);
    draw_step_picture(html, picture_of_account(problem.account, repeats_sentence ? report.title_of(problem) : ""));
  }
  write_repeat_command(html, report.called_as, problem.replay, report.folder);
  const CommandLine of_test{spoken(problem.command), ""};
  if (problem.replay.verb.empty() && !problem.command.empty()) write_commands(html, {&of_test, 1});
  if (const std::string evidence = problem.evidence(); !evidence.empty())
    html.value_element("p", {{"class", "advice"}}, spoken(evidence));
  write_problem_folds(html, report, problem);
}

void write_problem_card(HtmlWriter& html, const SuiteReport& report, const SuiteProblem& problem) {
  const CardHead head{.title = report.title_of(problem) + (problem.is_known ? " (known)" : ""),
                      .tone = problem.is_known ? "unknown" : "bad",
                      .id = problem.id};
  write_card(html, head, [&](HtmlWriter& card) { write_problem_evidence(card, report, problem); });
}

void write_problem_links(HtmlWriter& html, const SuiteReport& report, bool are_known) {
  std::vector<FindingLink> links;
  for (const SuiteProblem& problem : report.problems) {
    if (problem.is_known != are_known || &problem == first_new_problem(report)) continue;
    const auto waits = [&problem](const SuiteTest& test) {
      const SuiteVariant& variant = test.leading_variant();
      return test.state() == SuiteState::blocked && variant.blocked_by == problem.id && !variant.has_shown_blocker;
    };
    const auto waiting = static_cast<std::size_t>(std::ranges::count_if(report.tests, waits));
    const std::string note = waiting == 0 ? "" : "; " + counted(waiting, "test waits", "tests wait") + " for its fix";
    links.push_back(
        {are_known ? "unknown" : "bad", report.title_of(problem), outside(problem.played) + note, "#" + problem.id});
  }
  write_card(html, {are_known ? "Known findings" : "More findings, in the order in which to fix them"},
             [&links](HtmlWriter& card) { write_finding_links(card, links); });
}

FindingLink link_to_run(const CampaignFinding& finding) {
  const bool is_known = finding.state == FindingState::known;
  return {is_known ? "unknown" : "bad", finding_title(finding) + (is_known ? " (known)" : ""),
          outside(finding.id) + " · " + spoken(finding.example.cause),
          is_relative_link(finding.page) ? finding.page : "#summary"};
}

// Without a failed test, these are why the suite fails.
void write_further_findings(HtmlWriter& html, const SuiteReport& report) {
  std::vector<FindingLink> links;
  for (const CampaignFinding* finding : report.further_findings()) links.push_back(link_to_run(*finding));
  write_card(html, {"New findings"}, [&links](HtmlWriter& card) { write_finding_links(card, links); });
}

// The words are those of the legend.
Square square_of_state(SuiteState state) {
  switch (state) {
    case SuiteState::passed: return {"good", "", "passed"};
    case SuiteState::failed: return {"bad", "✗", "failed"};
    case SuiteState::known: return {"unknown", "✗", "known to fail"};
    case SuiteState::harmed:
    case SuiteState::blocked: return {"untested", "…", "waiting for a fix"};
    case SuiteState::inapplicable: return {"untested", "–", "not applicable"};
    case SuiteState::undecided:
    case SuiteState::not_reached:
    case SuiteState::missing_fault:
    case SuiteState::not_run: break;
  }
  return {"untested", "?", "not tested"};
}

Square square_of_test(const SuiteTest& test) {
  return square_of_state(test.leading_variant().has_shown_blocker ? SuiteState::not_reached : test.state());
}

std::vector<std::span<const SuiteTest>> tests_by_topic(const SuiteReport& report) {
  std::vector<std::span<const SuiteTest>> topics;
  for (auto first = report.tests.begin(); first != report.tests.end();) {
    const auto end =
        std::find_if(first, report.tests.end(), [&](const auto& one) { return one.topic != first->topic; });
    topics.emplace_back(first, end);
    first = end;
  }
  return topics;
}

std::string topic_anchor(const SuiteTest& first) { return fmt::format("topic-{}", first.name); }

void write_state_counts(HtmlWriter& html, const SuiteReport& report) {
  using enum SuiteState;
  std::vector<Square> legend;
  for (const SuiteState state : {passed, failed, known, blocked, not_run, inapplicable}) {
    Square kind = square_of_state(state);
    const auto count = std::ranges::count_if(
        report.tests, [&kind](const SuiteTest& test) { return square_of_test(test).words == kind.words; });
    kind.words = fmt::format("{} {}", count, kind.words);
    if (count > 0) legend.push_back(std::move(kind));
  }
  write_square_legend(html, legend);
}

void write_test_squares(HtmlWriter& html, const SuiteReport& report) {
  html.open("ul", {{"class", "rows topics"}});
  for (const std::span<const SuiteTest> topic : tests_by_topic(report)) {
    html.open("li").element("a", {{"href", "#" + topic_anchor(topic.front())}}, topic.front().topic).text(" ");
    html.open("span", {{"class", "squares"}});
    for (const SuiteTest& test : topic) {
      Square square = square_of_test(test);
      square.words = fmt::format("{}: {}", test.title, square.words);
      square.link = fmt::format("#{}", test.name);
      write_square(html, square);
    }
    html.close("span").close("li").line_break();
  }
  html.close("ul");
  write_state_counts(html, report);
  write_fold(html, "Why some were not tested", [&report](HtmlWriter& fold) {
    for (const MarkedLine& line : untested_lines(report)) fold.value_element("p", {{"class", "advice"}}, line.text);
  });
  for (const std::string& note : report.main_notes)
    html.value_element("p", {{"class", "advice"}}, spoken(note.substr(0, note.find('\n'))));
  for (const std::string& caveat : report.caveats()) html.value_element("p", {{"class", "caveat"}}, spoken(caveat));
  if (const std::string reason = why_no_pass(report); !reason.empty() && first_new_problem(report) != nullptr)
    html.value_element("p", {{"class", "caveat"}}, "This is no pass: " + reason + ".");
}

// A known finding is only named here, so that it does not dominate a suite that has passed.
void write_suite_summary(HtmlWriter& html, const SuiteReport& report) {
  const SuiteProblem* leading = first_new_problem(report);
  const PageContent tests = [&report](HtmlWriter& column) {
    write_card(column, {counted(report.applying(), "test")},
               [&report](HtmlWriter& card) { write_test_squares(card, report); });
  };
  const PageContent news = [&](HtmlWriter& column) {
    write_problem_card(column, report, *leading);
    write_problem_links(column, report, false);
  };
  const PageContent rest = [&](HtmlWriter& column) {
    leading != nullptr ? tests(column) : write_further_findings(column, report);
    write_changes_card(column, suite_changes(report));
    write_problem_links(column, report, true);
  };
  write_columns(html, leading != nullptr ? ColumnWidths::wide_and_narrow : ColumnWidths::even,
                leading != nullptr ? news : tests, rest);
}

// The name of a test that has failed is the anchor of its finding.
void write_test(HtmlWriter& html, const SuiteReport& report, const SuiteTest& test) {
  const SuiteStateWords& words = words_of(test.state());
  const bool has_failed = report.problem_of(test) != nullptr && report.problem_of(test)->id == test.name;
  const std::string title = has_failed ? report.title_of(*report.problem_of(test)) : std::string(test.title);
  html.open("details",
            {{"class", fmt::format("test {}", words.tone)}, {"id", has_failed ? "" : std::string(test.name)}});
  html.open("summary").element("b", {}, words.glyph).open("span").element("span", {}, title).text(" ");
  html.value_element("small", {}, spoken(test.note())).close("span").close("summary");
  html.element("p", {}, fmt::format("{} {}.", test.story, test.source));
  if (has_failed) html.open("p").element("a", {{"href", fmt::format("#{}", test.name)}}, "See its finding").close("p");
  const auto blocker = std::ranges::find(report.problems, test.leading_variant().blocked_by, &SuiteProblem::id);
  if (blocker != report.problems.end()) {
    const bool has_met_it = test.leading_variant().has_shown_blocker || test.state() <= SuiteState::known;
    html.open("p").text(has_met_it ? "This test ran into a finding: " : "This test waits for a fix: ");
    html.value_element("a", {{"href", "#" + blocker->id}}, report.title_of(*blocker)).close("p");
  }
  write_variant_table(html, test);
  html.close("details").line_break();
}

void write_all_tests(HtmlWriter& html, const SuiteReport& report) {
  for (const std::span<const SuiteTest> topic : tests_by_topic(report)) {
    write_card(html, {.title = std::string(topic.front().topic), .id = topic_anchor(topic.front())},
               [&](HtmlWriter& card) {
                 for (const SuiteTest& test : topic) write_test(card, report, test);
               });
  }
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

void write_suite_configuration(HtmlWriter& html, const SuiteReport& report) {
  write_card(html, {"The suite"}, [&report](HtmlWriter& card) {
    card.open("dl", {{"class", "config"}});
    write_fact(card, "system", outside(report.system));
    if (!report.commit.empty()) write_fact(card, "commit", outside(report.commit));
    write_fact(card, "seed", std::to_string(report.seed));
    write_fact(card, "tests", report.counts_text());
    card.close("dl");
    card.element("p", {{"class", "advice"}},
                 "A test passes if the situation that it is about was seen, and no finding followed.");
  });
  write_card(html, {"The messages between the nodes"}, [&report](HtmlWriter& card) {
    for (const std::string& note : report.notes) write_suite_note(card, note);
  });
  write_raft_situations(html, report.raft_situations);
  write_card(html, {"The findings of all runs, by id and cause"}, [&report](HtmlWriter& card) {
    std::vector<FindingLink> links;
    std::ranges::transform(report.findings, std::back_inserter(links), link_to_run);
    write_finding_links(card, links);
    write_known_tables(card, report.findings);
  });
}

}  // namespace

std::string render_suite_html(const SuiteReport& report) {
  const PageContent other_problems = [&report](HtmlWriter& html) {
    for (const SuiteProblem& problem : report.problems) {
      if (&problem != first_new_problem(report)) write_problem_card(html, report, problem);
    }
  };
  const char* findings_title = first_new_problem(report) == nullptr ? "Known findings" : "More findings";
  return render_page(
      {.title = report.headline() + " · " + outside(report.system, 40),
       .subject = {report.subject(), "the Raft suite", report.shard.empty() ? "" : "shard " + outside(report.shard),
                   date_and_commit(report.utc, report.commit), time_text(report.seconds)},
       .tone = suite_tone(report),
       .verdict = report.headline(),
       .sentence = plain_sentence(page_sentence(report)),
       .tabs = {{"summary", "Summary", [&report](HtmlWriter& html) { write_suite_summary(html, report); }},
                {"findings", findings_title, other_problems},
                {"all-tests", "All tests", [&report](HtmlWriter& html) { write_all_tests(html, report); }},
                {"configuration", "Configuration",
                 [&report](HtmlWriter& html) { write_suite_configuration(html, report); }}},
       .css = overview_style() + broken_rule_style() + (suite_rules + 1),
       .folder = report.folder});
}

}  // namespace faultline::reports
