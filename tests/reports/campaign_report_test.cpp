// The campaign's report: the verdict of the night from its counts, and four formats that no text of a run can break.

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <string>

#include "history/base/phrases.hpp"
#include "markup.hpp"
#include "reports/campaign/campaign_lines.hpp"
#include "reports/campaign/campaign_page.hpp"
#include "reports/campaign_report.hpp"

namespace faultline {
namespace {

CampaignReport clean_night() {
  CampaignReport report{.name = "nightly", .utc = "2026-11-20 02:14:06 UTC"};
  report.cells = {{.target = "raft", .workload = "register", .nemesis = "partition", .runs = 10, .valid = 10}};
  report.coverage.operations = 5000;
  report.coverage.faults["partition"] = {.runs = 10, .bit = 9};
  return report;
}

CampaignFinding finding(FindingState state) {
  return {.id = "a3f81c02",
          .target = "raft",
          .workload = "register",
          .example = {.detector = "stale-read", .sentence = "Process 1 read 3."},
          .shape = "partition",
          .state = state,
          .failed = 2,
          .runs = 10,
          .mixes = {"partition"},
          .repeat = {"replay", "runs/1"},
          .run_ids = {"00001-raft"}};
}

CampaignReport failing_night(FindingState state) {
  CampaignReport report = clean_night();
  report.findings = {finding(state)};
  const bool known = state == FindingState::known;
  report.cells[0].valid = 8;
  (known ? report.cells[0].known : report.cells[0].violated) = 2;
  return report;
}

TEST(Samples, AMorningWithANewAKnownAFlakyAndAFixedFailure) {
  CampaignReport report = failing_night(FindingState::fresh);
  report.coverage.ok = 4870;
  report.coverage.simulated_runs = 10;
  report.findings[0].example.sentence = "Client 1 read r0 = 3 from n1, although write 4 had completed 1.2 s before.";
  report.findings[0].story = "1. n1 is cut off from n2 and n3. (1 s)\n2. n2 is leader in term 3. (2 s)\n";
  CampaignFinding flaky = finding(FindingState::again), known = finding(FindingState::known);
  flaky.id = "b7710e55";
  flaky.example.detector = "lost-write";
  flaky.example.sentence = "Acknowledged write 16 is gone after n1 lost power.";
  flaky.flaky = true;
  flaky.since = "2026-11-18 02:10:00 UTC";
  flaky.nights = flaky.nights_seen = 2;
  known.id = "c0193d4a";
  known.example.detector = "I:RD";
  known.example.sentence = "n1 answered from old data: entry 36 was committed, n1 had applied 34";
  known.why = "reads are local on purpose";
  known.until = "2026-12-01";
  report.findings.insert(report.findings.end(), {flaky, known});
  report.gone = {{{.detector = "lost-element"}, "raft", "set", "2026-11-19 02:10:00 UTC", 9}};
  for (const char* utc : {"2026-11-18 02:10:00 UTC", "2026-11-19 02:10:00 UTC"})
    report.nights.push_back({.utc = utc, .verdict = "violated", .runs = 10, .valid = 8, .findings = 2});
  const std::string page = reports::render_campaign_page(report, {});
  EXPECT_EQ(markup::parse(page).error, "");
  if (const char* folder = std::getenv("FL_SAMPLES")) std::ofstream(std::string(folder) + "/campaign.html") << page;
}

CampaignReport hunt_with(std::size_t unmatched, std::size_t matched) {
  CampaignReport report = unmatched + matched > 0 ? failing_night(FindingState::fresh) : clean_night();
  report.hunt = HuntSummary{.situations = {{"vote", "a node failed in an election"}}};
  report.folder = "hunts/raft";
  report.findings.assign(unmatched + matched, finding(FindingState::fresh));
  for (std::size_t i = 0; i < report.findings.size(); ++i) {
    CampaignFinding& one = report.findings[i];
    one.id = std::to_string(10'000'000 + i);
    one.example.cause = i < unmatched ? "lost-write: deposed-leader" : "progress-before-events";
    one.example.sentence =
        "Client 1 read r0 = 3 from n1, although write 4 was acknowledged by n2 and had completed 1.2 s before.";
    if (i >= unmatched) one.example.known_bug = {"etcd issue #" + std::to_string(i), "fixed in 3.4.25, 3.5.8"};
    one.schedule = "the leader is paused and misses writes, then a non-voter joins, then all nodes lose power";
    one.common_settings = {"snapshot-every=25"};
  }
  return report;
}

TEST(Samples, AHuntWithNewFindingsAndKnownIssues) {
  const std::string page = reports::render_campaign_page(hunt_with(1, 1), {});
  EXPECT_EQ(markup::parse(page).error, "");
  if (const char* folder = std::getenv("FL_SAMPLES")) std::ofstream(std::string(folder) + "/hunt.html") << page;
}

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

TEST(HuntTerminal, FitsOneScreenWithoutCuttingALineAndEndsWithTheVerdict) {
  for (const std::size_t unmatched : {0U, 1U, 4U, 60U}) {
    for (const std::size_t matched : {0U, 20U}) {
      CampaignReport report = hunt_with(unmatched, matched);
      std::vector<TestGoal>& goals = report.tested.emplace_back().goals;
      for (char letter = 'a'; letter <= 'z'; ++letter)
        goals.push_back({.area = TestGoal::Area::fault, .name = {letter}, .reason = std::string(90, letter)});
      const std::string text = reports::campaign_for_terminal(report, "hunts/raft/index.html", {.utf8 = true});
      EXPECT_LE(reports::rows_on_screen(text), 30U) << text;
      EXPECT_TRUE(text.ends_with(campaign_headline(report) + "\nreport: hunts/raft/index.html\n")) << text;
      EXPECT_EQ(has(text, "    faultline replay hunts/raft/runs/1\n"), unmatched > 0) << text;
      EXPECT_TRUE(has(text, "more; --verbose and the report list them")) << text;
      EXPECT_FALSE(has(text, "…")) << text;
      const std::string whole = reports::campaign_for_terminal(report, "", {.verbose = true});
      EXPECT_TRUE(has(whole, std::string(90, 'z')));
      EXPECT_EQ(has(whole, std::to_string(unmatched + matched) + " ✗ "), unmatched + matched > 0);
    }
  }
}

TEST(HuntTerminal, AFindingIsCalledNewOnlyAfterAnEarlierNightAndAKnownIssueNever) {
  EXPECT_EQ(campaign_headline(hunt_with(2, 0)), "✗ 2 findings");
  CampaignReport second_night = hunt_with(2, 1);
  second_night.nights.emplace_back();
  EXPECT_EQ(campaign_headline(second_night), "✗ 3 findings, 2 new, 1 matching a known issue");
  EXPECT_EQ(campaign_headline(hunt_with(0, 2)), "✗ 2 findings, all matching known issues");
  EXPECT_EQ(campaign_exit_code(hunt_with(0, 2)), 1);
  const std::string text = reports::campaign_for_terminal(hunt_with(0, 1), "index.html", {.utf8 = true});
  EXPECT_TRUE(has(text, "(etcd issue #0, fixed in 3.4.25, 3.5.8)\n")) << text;
}

TEST(HuntTerminal, AShortHuntSaysHowLittleItCovered) {
  CampaignReport report = hunt_with(0, 0);
  report.seconds = 70;
  const std::string text = reports::campaign_for_terminal(report, "index.html", {.utf8 = true});
  for (const char* words :
       {"✓ No finding in 70 s\n", "covers little", "1 of 1 situation: a node failed in an election"})
    EXPECT_TRUE(has(text, words)) << text;
  report.seconds = 3600;
  EXPECT_FALSE(has(reports::campaign_for_terminal(report, "index.html", {.utf8 = true}), "covers little"));
}

TEST(CampaignTerminal, WhatIsNewComesFirstAndAKnownFindingGetsOneLineInEachFormat) {
  CampaignReport report = failing_night(FindingState::again);
  report.nights.emplace_back();
  report.comparison.emplace();
  report.findings.insert(report.findings.end(), {finding(FindingState::known), finding(FindingState::fresh)});
  report.findings[1].example.detector = "lost-write";
  report.findings[1].example.sentence = "Write 16 is gone.";
  report.findings[2].example.cause = "follower";
  const std::string summary = render_campaign_markdown(report);
  for (const std::string& text : {reports::campaign_for_terminal(report, "index.html", {.utf8 = true}),
                                  summary.substr(0, summary.find("<details>")), render_campaign_annotations(report)}) {
    ASSERT_TRUE(has(text, "A read returned old data")) << text;
    EXPECT_LT(text.find("A follower served a stale read"), text.find("A read returned old data")) << text;
    EXPECT_EQ(has(text, "Known: An acknowledged write was lost"), !text.starts_with("::")) << text;
    for (const char* words : {"Write 16", "a3f81c02", "stale-read", "failure", "violation", "undecided"})
      EXPECT_FALSE(has(text, words)) << words << " in " << text;
  }
}

TEST(CampaignSentence, FaultsThatWereNeverInjectedAreNotHiddenByThoseThatWere) {
  CampaignReport report = hunt_with(0, 0);
  report.properties = {{.id = "faults", .claim = "The faults take effect", .count = 49, .attempts = 59}};
  EXPECT_TRUE(has(campaign_sentence(report), "; 49 of 59 faults took effect."));
  report.properties[0].count = 59;
  const auto fault = [](const char* name, const char* reason) {
    return TestGoal{.area = TestGoal::Area::fault, .name = name, .reason = reason, .id = TestGoal::Id::fault};
  };
  report.tested = {
      {"a", {fault("clock", "never injected"), fault("disk", "never injected"), fault("kill", "no effect")}},
      {"b", {fault("clock", "never injected"), fault("kill", "")}}};
  EXPECT_TRUE(has(campaign_sentence(report), "; 59 faults took effect; 2 kinds of fault were not tested."));
}

TEST(CampaignSentence, EachRunThatWasDoneIsCountedOnce) {
  CampaignReport report = clean_night();
  report.cells = {
      {.runs = 28, .valid = 1, .violated = 2, .known = 3, .unknown = 4, .broken = 5, .not_run = 7, .idle = 6},
      {.canary = true, .runs = 4, .valid = 1, .violated = 1, .broken = 2}};
  EXPECT_TRUE(campaign_sentence(report).starts_with(
      "25 of 32 runs: 1 passed, 2 had a finding, 3 had a known finding, 4 had no verdict, 6 left a requested fault "
      "untested, 7 broke, 2 were meant to fail. "))
      << campaign_sentence(report);
}

TEST(CampaignVerdict, CleanNightIsZero) {
  EXPECT_EQ(campaign_exit_code(clean_night()), 0);
  EXPECT_EQ(campaign_headline(clean_night()), "✓ No finding in 10 runs");
}

TEST(CampaignVerdict, ANightWithKnownFailuresIsNotCalledClean) {
  EXPECT_EQ(campaign_headline(failing_night(FindingState::known)), "✓ No new finding in 10 runs, and 1 known");
}

TEST(CampaignPage, OffersTheTableThatAcceptsAFailure) {
  CampaignReport report = failing_night(FindingState::fresh);
  CampaignFinding& crash = report.findings[0];
  crash.target = "kv";
  crash.example.detector = "crashed";
  crash.shape = crash.example.signature = R"(panic: "a\b")";
  crash.example.origin = Origin::nodes;
  EXPECT_NE(reports::render_campaign_page(report, {})
                .find("[[known]]\ntarget = &quot;kv&quot;\nclass = &quot;crashed&quot;\n"
                      R"(signature = &quot;panic: \&quot;a\\b\&quot;&quot;)"),
            std::string::npos);
}

TEST(CampaignVerdict, AViolationIsOneUnlessItIsKnown) {
  EXPECT_EQ(campaign_exit_code(failing_night(FindingState::fresh)), 1);
  EXPECT_EQ(campaign_exit_code(failing_night(FindingState::overdue)), 1);
  EXPECT_EQ(campaign_exit_code(failing_night(FindingState::known)), 0);
}

TEST(CampaignVerdict, AMissedPlantedBugIsRedAndAShardDoesNotJudgeIt) {
  CampaignReport report = clean_night();
  report.canaries = {
      {.name = "local reads", .expected = "stale-read", .runs = 4, .done = 4, .found = 0, .otherwise = {}}};
  EXPECT_EQ(campaign_exit_code(report), 3);
  EXPECT_NE(reports::render_campaign_page(report, {}).find("not found"), std::string::npos);
  EXPECT_NE(render_campaign_junit(report).find("<error type=\"canary\""), std::string::npos);
  report.canaries[0].done = 0;
  EXPECT_EQ(campaign_exit_code(report), 3);
  report.shard = "1/4";
  EXPECT_EQ(campaign_exit_code(report), 0);
}

TEST(CampaignVerdict, TheWorstCountsInTheOrderViolationHarnessUnknown) {
  CampaignReport report = clean_night();
  report.cells[0].unknown = 1;
  EXPECT_EQ(campaign_exit_code(report), 2);
  report.cells[0].broken = 1;
  EXPECT_EQ(campaign_exit_code(report), 3);
  report.cells[0].violated = 1;
  EXPECT_EQ(campaign_exit_code(report), 1);
  report.interrupted = true;
  EXPECT_EQ(campaign_exit_code(report), 130);
}

TEST(CampaignVerdict, OfOneThatIsGoingOnOnlyFailuresAreCertain) {
  CampaignReport report = clean_night();
  report.going_on = true;
  report.cells[0].not_run = 5;
  report.canaries = {
      {.name = "local reads", .expected = "stale-read", .runs = 4, .done = 4, .found = 0, .otherwise = {}}};
  EXPECT_EQ(campaign_exit_code(report), 2);
  EXPECT_EQ(campaign_headline(report), "… Still running; no finding so far");
  report.cells[0].violated = 1;
  report.findings.push_back(
      {.id = "1", .target = "raft", .workload = "register", .example = {.detector = "stale-read"}});
  EXPECT_EQ(campaign_exit_code(report), 1);
  EXPECT_EQ(campaign_headline(report), "✗ Still running; so far 1 finding");
}

TEST(CampaignVerdict, RunsThatWereNotDoneAreNotClean) {
  CampaignReport report = clean_night();
  report.cells[0].not_run = 10;
  report.cells[0].valid = 0;
  EXPECT_EQ(campaign_exit_code(report), 2);
  EXPECT_EQ(campaign_exit_code(CampaignReport{}), 2);
}

TEST(CampaignVerdict, WhatAPlantedBugViolatesIsNoFailure) {
  CampaignReport report = clean_night();
  report.cells.push_back(
      {.target = "bad", .workload = "register", .nemesis = "partition", .canary = true, .runs = 3, .violated = 3});
  report.canaries = {
      {.name = "local reads", .expected = "stale-read", .runs = 3, .done = 3, .found = 3, .otherwise = {}}};
  EXPECT_EQ(campaign_exit_code(report), 0);
  EXPECT_EQ(campaign_counts(report).violated, 0U);
}

// Every text that comes from outside, everywhere it can stand.
CampaignReport hostile_night() {
  const std::string evil = "</style><script>alert(1)</script>\n::error::x `|` \x1b[31m\xff %0A \"'&";
  CampaignReport report = failing_night(FindingState::fresh);
  CampaignFinding& f = report.findings[0];
  for (std::string* text :
       {&f.target, &f.workload, &f.example.detector, &f.shape, &f.why, &f.until, &f.example.sentence, &f.story,
        &f.repeat.path, &f.repeat.system, &f.canary, &f.example.known_bug.name, &f.shrunk, &f.first_failing, &f.since})
    *text = evil;
  f.mixes = {evil};
  f.run_ids = {evil, evil};
  f.page = "javascript:alert(1)";
  report.cells[0].target = report.cells[0].workload = report.cells[0].nemesis = evil;
  report.canaries = {{.name = evil, .expected = evil, .runs = 1, .done = 1, .found = 0, .otherwise = evil}};
  report.gone = report.not_retested = {{{.detector = evil, .cause = evil + "."}, evil, evil, evil}};
  report.known_unseen = {{evil, evil, evil, evil, evil}};
  report.nights = {{.utc = evil, .verdict = evil, .runs = 1}};
  report.coverage.faults[evil] = {.runs = 1, .bit = 0};
  report.coverage.probes[evil] = 1;
  report.unknowns = report.broken = report.slowest = report.retried = {{evil, evil, 1}};
  report.tool = {{"version", evil}};
  report.name = report.utc = report.shard = report.stopped = evil;
  return report;
}

TEST(CampaignFormats, HostileTextsBreakNoFormat) {
  const CampaignReport report = hostile_night();
  const std::string html = reports::render_campaign_page(report, {});
  EXPECT_EQ(html.find("<script"), html.rfind("<script")) << "its own alone";
  EXPECT_EQ(html.find("javascript:"), std::string::npos);
  EXPECT_EQ(html.find('\x1b'), std::string::npos);
  EXPECT_EQ(markup::parse(html).error, "");
  const std::string junit = render_campaign_junit(report);
  EXPECT_EQ(markup::parse(junit).error, "");
  EXPECT_EQ(junit.find("<script"), std::string::npos);
  EXPECT_EQ(junit.find('\x1b'), std::string::npos);
  const std::string annotations = render_campaign_annotations(report);
  for (std::size_t at = 0; at < annotations.size(); at = annotations.find('\n', at) + 1)
    EXPECT_TRUE(annotations.substr(at).starts_with("::error title=") ||
                annotations.substr(at).starts_with("::warning title="));
  const std::string markdown = render_campaign_markdown(report);
  EXPECT_EQ(markdown.find('\x1b'), std::string::npos);
  EXPECT_EQ(reports::campaign_for_terminal(report, "index.html", {.utf8 = true}).find('\x1b'), std::string::npos);
}

TEST(CampaignFormats, AHugeNightStaysWithinBounds) {
  CampaignReport report = failing_night(FindingState::fresh);
  report.findings.assign(5000, report.findings[0]);
  report.cells.assign(3000, report.cells[0]);
  report.unknowns.assign(200, {"00001-raft", std::string(500, 'x'), 1});
  EXPECT_LE(render_campaign_markdown(report).size(), 61'000U);
  EXPECT_LE(reports::render_campaign_page(report, {}).size(), 2'000'000U);
  const std::string annotations = render_campaign_annotations(report);
  EXPECT_EQ(std::count(annotations.begin(), annotations.end(), '\n'), 10);
}

TEST(CampaignFormats, ThePageSaysStateRateAndHowToRepeat) {
  CampaignReport report = failing_night(FindingState::again);
  report.findings[0].nights = 5;
  report.findings[0].nights_seen = 2;
  report.findings[0].since = "2026-11-01 02:00:00 UTC";
  report.nights = {{.utc = "2026-11-01 02:00:00 UTC", .verdict = "violated"}};
  const std::string html = reports::render_campaign_page(report, {});
  for (const char* text :
       {"2 of 10 runs, 2 of 5 earlier campaigns", "faultline replay runs/1", "still failing since 2026-11-01", "Trend"})
    EXPECT_NE(html.find(text), std::string::npos) << text;
}

}  // namespace
}  // namespace faultline
