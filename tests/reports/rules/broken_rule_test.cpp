// A broken rule of Raft in each format. With FL_SAMPLES, the pages are written to that directory for tests/browser.
#include <faultline/checker.hpp>

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>

#include "history/notes/raft/raft_rules.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "reports/causes/broken_rules.hpp"
#include "reports/html/html_broken_rule.hpp"
#include "reports/suite/suite_report.hpp"
#include "tests/reports/markup.hpp"

namespace faultline::reports {
namespace {

using Texts = std::vector<std::string>;

RuleViolation figure_8() {
  return {
      .rule = "commit-of-its-term",
      .node = "n1",
      .sentence =
          "n1, the leader of term 4, committed entry 6, which is of term 2. No entry of term 4 had been acknowledged.",
      .rows = {{"n2", "", "is cut off"},
               {"n1", "n3", "RequestVote, term 4", "", false, false, RaftMessage::Kind::vote, 4},
               {"n3", "n1", "granted"},
               {"n1", "n3", "Append 5–6 of term 2, commit 4", "leads term 4", true},
               {"n3", "n1", "has up to 6"},
               {"n1", "n3", "Append 7 of term 4, commit 6", "commits an entry of term 2", true, true}},
      .logs = {{"n1", "", {1, 1, 2, 2, 2, 4}, 6},
               {"n2", "led term 3", {1, 1, 2, 3}, 4},
               {"n3", "", {1, 1, 2, 2, 2}, 4}},
      .first_index = 2,
      .marked = {5, 6},
      .message =
          "POST /raft/append\n"
          R"({"Term":4,"PrevIndex":6,"PrevTerm":2,"Entries":[{"Term":4}],"Commit":6})",
      .field = "Commit",
      .followed = {"n2 won term 5, and replaced entries 5 and 6."},
      .did_damage = true};
}

// It has as many rows, entries and characters as a run records.
RuleViolation crowded(int nodes) {
  RuleViolation violation = figure_8();
  violation.rows.clear();
  violation.logs.clear();
  const auto name = [&](int number) { return "n" + std::to_string(number % nodes + 1); };
  for (int i = 0; i < 14; ++i) {
    RuleViolation::Row row{name(i), name(i + 1), "Append 10005–10006 of term 12 after 10004, commit 10004"};
    row.request = RaftMessage::Kind::append;
    if (i % 2 == 1) std::swap(row.from, row.to);
    if (i % 3 == 1) row.remark = "has acknowledged entry 10006 of term 12";
    violation.rows.push_back(row);
  }
  violation.rows.push_back({"n2", "", "loses power, and restarts", "forgets its vote"});
  violation.rows.push_back({"n1", "client", "write 3 succeeded", "answers too early", true, true});
  for (int i = 0; i < nodes; ++i)
    violation.logs.push_back({name(i), i == 1 ? "led term 11" : "", {0, 0, 7, 8, 9, 10, 11, 12, 12, 120}, 9999 + i});
  violation.first_index = 10000;
  violation.marked = {10007};
  violation.is_guess = true;
  return violation;
}

RuleViolation with_every_text(const std::string& text) {
  return {.rule = "one-vote",
          .node = text,
          .sentence = text,
          .rows = {{text, "n2", text, text, true, true}, {text, "", text, text}},
          .logs = {{text, text, {1}}},
          .message = text + "\n" + text,
          .field = text,
          .followed = {text},
          .did_damage = true};
}

// A run with the violation as a note, and then a read that misses a write.
struct RunWithRule {
  History history;
  ReportInput input;

  explicit RunWithRule(const RuleViolation& violation) {
    Instant now{};
    const auto record = [&](Event event) {
      event.time = now += std::chrono::milliseconds(50);
      FL_ASSERT(history.append(std::move(event)).ok());
    };
    record(violation_note(violation));
    for (const int value : {1, 2}) {
      for (const EventType type : {EventType::invoke, EventType::ok})
        record({.type = type, .process = 0, .f = "write", .key = "x", .value = value});
    }
    record({.process = 1, .f = "read", .key = "x"});
    record({.type = EventType::ok, .process = 1, .f = "read", .key = "x", .value = 1});
    input = {.history = &history, .verdict = check(history, "register").value()};
    input.run =
        RunInfo{.directory = "runs/mykv/20261120T021406Z", .target = "mykv", .workload = "register", .nodes = 3};
    add_broken_rules(input);
  }
};

std::string run_page(const RuleViolation& violation) { return render_html(RunWithRule(violation).input); }

std::string suite_page(const RuleViolation& violation, const std::string& id = "figure-8") {
  const RunWithRule run(violation);
  SuiteReport report{.system = "mykv"};
  report.tests = {{"Elections", "one-vote", "A node votes once in a term", "", "", "", {{"kill", SuiteState::passed}}},
                  {"Replication",
                   "figure-8",
                   info_of(RaftRule::commit_of_its_term).title,
                   "",
                   "",
                   "",
                   {{"backlog-12", SuiteState::failed}}}};
  report.problems = {{.id = id,
                      .played = "figure-8:backlog-12",
                      .finding = "1f",
                      .directory = "runs/7",
                      .command = "faultline suite --system mykv --test figure-8:backlog-12",
                      .repeats = 3,
                      .recurrences = 3,
                      .sentence = violation.sentence,
                      .account = {.steps = {{Instant(), {"n2"}, "cut", "n2 was cut off"},
                                            {run.history.time(3), {"n1"}, "commit", "n1 committed"}}},
                      .violation = std::make_shared<const RuleViolation>(violation)}};
  report.notes = {"", "8,120 messages were read.", "This confirms the reading:\n[messages]\nterm = \"<Term>\""};
  return render_suite_html(report);
}

std::string page_led_by_anomaly() {
  RuleViolation harmless = figure_8();
  harmless.did_damage = false;
  return run_page(harmless);
}

markup::Document parsed(const std::string& page) {
  markup::Document document = markup::parse(page);
  EXPECT_EQ(document.error, "");
  return document;
}

markup::Document picture(const RuleViolation& violation) {
  HtmlWriter html;
  write_rule_evidence(html, violation, {});
  return parsed(html.take());
}

// Of the elements with this tag, and with this class attribute if one is given.
Texts texts(const markup::Document& document, std::string_view tag, std::string_view kind = {}) {
  Texts found;
  for (const markup::Element* element : document.all(tag)) {
    if (kind.empty() || (element->attributes.contains("class") && element->attributes.at("class") == kind))
      found.push_back(element->text);
  }
  return found;
}

bool contains(const std::string& text, std::string_view part) { return text.find(part) != std::string::npos; }

TEST(BrokenRule, LeadsThePageAndLinksToTheAnomaly) {
  const markup::Document page = parsed(run_page(figure_8()));
  EXPECT_EQ(texts(page, "h1"), Texts{"✗ " + std::string(info_of(RaftRule::commit_of_its_term).failure)});
  EXPECT_EQ(texts(page, "p", "step-text").back(), "4 n1 commits an entry of term 2");
  EXPECT_TRUE(contains(run_page(figure_8()), R"(<a href="#others">See the history</a>)"));
  EXPECT_NE(page.by_id("others"), nullptr);
}

TEST(BrokenRule, EveryFormatHasTheTitleTheAdviceTheMessageAndTheCaveat) {
  for (const bool is_guess : {false, true}) {
    RuleViolation violation = figure_8();
    violation.is_guess = is_guess;
    const RunWithRule run(violation);
    for (const std::string& text : {render_terminal(run.input, {}), render_markdown(run.input), render_junit(run.input),
                                    render_html(run.input), suite_page(violation)}) {
      EXPECT_TRUE(contains(text, info_of(RaftRule::commit_of_its_term).failure));
      EXPECT_TRUE(contains(text, "Look at where the leader"));
      EXPECT_TRUE(contains(text, "POST /raft/append"));
      EXPECT_EQ(contains(text, "recognised by their names"), is_guess);
    }
  }
}

TEST(BrokenRule, PicturesMarkTheWrongMessageTheEntriesAndTheCommitIndex) {
  const markup::Document page = picture(figure_8());
  EXPECT_EQ(texts(page, "div", "step-names"), Texts{"n1 n2 n3 "});
  EXPECT_EQ(texts(page, "div", "step-row step-message first-0 last-2 step-wrong"),
            Texts{"n1 to n3, wrongly: Append 7 of term 4, commit 6"});
  EXPECT_EQ(texts(page, "td", "entry committed").size(), 5U + 3 + 3);
  EXPECT_EQ(texts(page, "strong"), (Texts{"2", "2", R"("Commit":6)"}));
}

TEST(BrokenRule, TheOutermostFieldIsEmphasisedWithItsWholeValue) {
  const auto emphasised = [](const std::string& json) {
    return texts(picture({.rule = "one-vote", .message = "Append\n" + json, .field = "t"}), "strong");
  };
  EXPECT_EQ(emphasised(R"({"e":[{"t":1}],"t":2,"f":{"t":3}})"), Texts{R"("t":2)"});
  EXPECT_EQ(emphasised(R"({"a":"t","b":"\"t\":1","t" : [1,{"x":"],"}],"c":0})"), Texts{R"("t" : [1,{"x":"],"}])"});
  EXPECT_EQ(emphasised(R"({"body":{"t":true}})"), Texts{R"("t":true)"});
  EXPECT_EQ(emphasised(R"({"t":["cut\)"), Texts{R"("t":["cut\)"});
  EXPECT_EQ(emphasised(R"(]]{"tt":1,"t")"), Texts{});
}

TEST(BrokenRule, EmptyPartsAreLeftOut) {
  const RuleViolation empty{.rule = "one-vote", .logs = {{"n1"}}, .did_damage = true};
  EXPECT_EQ(texts(picture(empty), "h3"), Texts{});
  parsed(run_page(empty));
  parsed(suite_page({.rule = "no such rule"}, "finding-1f"));
}

TEST(BrokenRule, InconsistentPartsAreBounded) {
  using Limits = std::numeric_limits<std::int64_t>;
  RuleViolation violation{.rule = "one-vote", .node = "n0", .rows = {{"", "", ""}, {"", "n1", ""}, {"n1", "n1", ""}}};
  EXPECT_EQ(texts(picture(violation), "figcaption"), Texts{"3 rows could not be drawn."});
  for (int i = 0; i < 100; ++i) {
    violation.rows.push_back({"n" + std::to_string(i), "n1", "vote"});
    violation.logs.push_back({"n0", "", std::vector<std::int64_t>(100, -i), Limits::max()});
  }
  for (const std::int64_t index : {Limits::min(), Limits::max()}) {
    violation.first_index = index;
    violation.marked = {index, 0};
    const markup::Document page = picture(violation);
    EXPECT_EQ(page.all("i").size(), 10 * texts(page, "div", "step-rows").size());
    EXPECT_LT(page.elements.size(), 1000U);
  }
}

TEST(BrokenRule, HostileTextStaysText) {
  const RuleViolation plain = with_every_text("plain");
  for (const std::string& text : Texts{"</pre></script><img src=x onerror=alert(1)>", "\"'&amp;]]>",
                                       "\x1b[2J\xff\xe2\x80", std::string(100'000, '<')}) {
    const RuleViolation hostile = with_every_text(text);
    EXPECT_EQ(parsed(run_page(hostile)).counts(true), parsed(run_page(plain)).counts(true));
    EXPECT_EQ(parsed(suite_page(hostile)).counts(true), parsed(suite_page(plain)).counts(true));
    const RunWithRule run(hostile);
    parsed(render_junit(run.input));
    EXPECT_FALSE(contains(render_terminal(run.input, {}) + render_html(run.input), "\x1b"));
  }
}

TEST(BrokenRule, TheSuiteShowsItWithOrWithoutATestAndPrintsItsNotes) {
  for (const char* id : {"figure-8", "finding-1f"}) {
    const markup::Document page = parsed(suite_page(figure_8(), id));
    EXPECT_EQ(texts(page, "h3").size(), 3U);
    EXPECT_TRUE(contains(page.by_id(id)->text, "recurred in 3 of 3 runs."));
    EXPECT_TRUE(contains(texts(page, "details").at(1), "n2 was cut off"));
    EXPECT_EQ(texts(page, "pre").back(), "[messages]\nterm = \"<Term>\"\n");
  }
}

TEST(BrokenRule, SamplePagesAreWellFormed) {
  const auto write = [](const std::string& name, const std::string& page) {
    parsed(page);
    const char* directory = std::getenv("FL_SAMPLES");
    if (directory != nullptr) std::ofstream(std::filesystem::path(directory) / (name + ".html")) << page;
  };
  write("run", run_page(figure_8()));
  write("suite", suite_page(figure_8()));
  write("also-observed", page_led_by_anomaly());
  for (const int nodes : {2, 3, 5, 9}) write("run-of-" + std::to_string(nodes), run_page(crowded(nodes)));
  write("suite-of-9", suite_page(crowded(9)));
  write("hostile", run_page(with_every_text("<img src=x onerror=alert(1)>" + std::string(150, 'W'))));
}

}  // namespace
}  // namespace faultline::reports
