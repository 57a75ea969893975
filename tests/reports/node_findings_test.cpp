// Findings of the nodes: how events become findings, and that every format reports them.
#include <faultline/formats.hpp>
#include <faultline/system_event.hpp>

#include <gtest/gtest.h>

#include "samples.hpp"
#include "tests/support/stored_verdict.hpp"

namespace faultline {
namespace {

using enum SystemEvent::Kind;

SystemEvent event_at(int second, SystemEvent::Kind kind, const char* node, const char* line,
                     bool while_starting = false) {
  return {.kind = kind,
          .nodes = {node},
          .time = Instant(std::chrono::seconds(second)),
          .what = "exited with status 2",
          .line = line,
          .while_starting = while_starting};
}

// "class node second count" for each finding.
std::vector<std::string> findings_in(const std::vector<SystemEvent>& events) {
  History history;
  for (const SystemEvent& event : events) EXPECT_TRUE(history.append(to_note(event)).ok());
  std::vector<std::string> all;
  for (const Finding& one : node_findings(history))
    all.push_back(one.detector + " " + one.nodes[0] + " " +
                  std::to_string(one.time.time_since_epoch() / std::chrono::seconds(1)) + " " +
                  std::to_string(one.count));
  return all;
}

using Texts = std::vector<std::string>;

TEST(NodeFindings, AFatalLineAndTheExitAfterItAreOneCrash) {
  EXPECT_EQ(findings_in({event_at(1, logged, "n1", "panic: a"), event_at(2, exited, "n1", "panic: a")}),
            Texts{"crashed n1 2 1"});
  EXPECT_EQ(findings_in({event_at(1, logged, "n2", "panic: b"), event_at(2, exited, "n1", "panic: a")}),
            (Texts{"logged n2 1 1", "crashed n1 2 1"}));
  EXPECT_EQ(findings_in({event_at(1, logged, "n1", "panic: a"), event_at(20, exited, "n1", "panic: b")}),
            (Texts{"logged n1 1 1", "crashed n1 20 1"}));
}

TEST(NodeFindings, ExitsAtEachStartAreOneFailedRestartAndTheCrashBeforeThemStays) {
  const SystemEvent first = event_at(5, exited, "n1", "", true), again = event_at(6, exited, "n1", "", true);
  EXPECT_EQ(
      findings_in({event_at(1, exited, "n1", "panic: a"), first, again, event_at(9, restart_failed, "n1", "bad log")}),
      (Texts{"crashed n1 1 1", "no-restart n1 5 1"}));
  EXPECT_EQ(findings_in({first}), Texts{"crashed n1 5 1"}) << "it came back at the second try";
}

TEST(NodeFindings, CrashesThatDifferOnlyInNumbersAreCountedAsOne) {
  EXPECT_EQ(findings_in({event_at(1, exited, "n1", "panic: index 17"), event_at(8, exited, "n3", "panic: index 4"),
                         event_at(9, exited, "n2", "panic: term 4")}),
            (Texts{"crashed n1 1 2", "crashed n2 9 1"}));
}

SystemEvent caused_at(int second, SystemEvent::Kind kind, const char* node, const char* cause) {
  SystemEvent event = event_at(second, kind, node, "");
  event.cause = cause;
  return event;
}

TEST(NodeFindings, OneCauseIsOneFindingWhateverItsClass) {
  EXPECT_EQ(findings_in({caused_at(1, exited, "n1", "a"), caused_at(2, logged, "n2", "a"),
                         caused_at(3, restart_failed, "n3", "a"), caused_at(9, exited, "n1", "b")}),
            (Texts{"crashed n1 1 3", "crashed n1 9 1"}));
  EXPECT_EQ(findings_in({caused_at(1, logged, "n1", "a"), caused_at(2, exited, "n1", "b")}),
            (Texts{"logged n1 1 1", "crashed n1 2 1"}));
}

TEST(NodeFindings, WhatFollowsFromACrashIsFiledUnderIt) {
  const SystemEvent crash = caused_at(5, exited, "n1", "a");
  SystemEvent lag = event_at(9, diverged, "n1", "behind");
  lag.what = "never caught up";
  for (const SystemEvent& later : {lag, event_at(4, stalled, "n1", ""), event_at(9, restart_failed, "n1", ""),
                                   caused_at(9, restart_failed, "n1", "a")}) {
    const std::vector<Finding> found = node_findings(History(), {crash, later});
    ASSERT_EQ(found.size(), 1U);
    EXPECT_EQ(found[0].cause, "a");
    EXPECT_EQ(found[0].origin, Origin::nodes);
    EXPECT_EQ(found[0].consequences.size(), 1U);
  }
}

TEST(NodeFindings, AnIndentedLineIsQuotedWithTheBeginningOfItsMessage) {
  SystemEvent crash = event_at(5, exited, "n1", "");
  crash.log = {"started", "cannot rename a.part", "  check the disk"};
  for (const char* cause : {"  check the disk", ""}) {
    crash.line = cause;
    EXPECT_TRUE(
        node_findings(History(), {crash}).at(0).sentence.ends_with("says: cannot rename a.part … check the disk"));
  }
  crash.log = {"  check the disk", "gave up"};
  EXPECT_TRUE(node_findings(History(), {crash}).at(0).sentence.ends_with("last log line is: gave up"));
}

TEST(NodeFindings, ACrashHidesNoFailureThatItDoesNotExplain) {
  SystemEvent outage = event_at(9, stalled, "n1", "");
  outage.nodes = {"n1", "n2", "n3"};
  outage.whole_cluster = true;
  for (const SystemEvent& later : {outage, event_at(9, stalled, "n2", ""), caused_at(9, restart_failed, "n1", "b"),
                                   event_at(9, diverged, "n1", "digests"), event_at(9, invariant, "n1", "term")})
    EXPECT_EQ(findings_in({caused_at(5, exited, "n1", "a"), later}).size(), 2U);
}

TEST(NodeFindings, TheExaminationOfAStallCompletesItsFirstNote) {
  EXPECT_EQ(findings_in({event_at(4, stalled, "n1", ""), caused_at(40, stalled, "n1", "stalled: no leader")}),
            Texts{"stalled n1 4 1"});
}

TEST(LogTemplate, MasksWhatDiffersBetweenRuns) {
  EXPECT_EQ(log_template("2026-11-20T02:14:06.1Z n2 cannot open /tmp/run-7/wal: peer 10.0.0.2:2380 (8e9e05c5) at 0x7f"),
            "# cannot open #: peer # (#) at #");
  EXPECT_EQ(log_template("7:M 20 Nov 2026 bad"), log_template("81:M 3 Dec 2026 bad"));
  EXPECT_NE(log_template("panic: lost vote"), log_template("panic: lost term"));
  EXPECT_LE(log_template(std::string(100'000, 'z')).size(), 200U);
}

TEST(NodeFindings, EveryFormatReportsEachClassThoughTheHistoryIsValid) {
  for (const auto& [name, words] : {std::pair("crashed", "out of range"),
                                    {"no-restart", "ends before its snapshot"},
                                    {"logged", "ThreadSanitizer"},
                                    {"invariant", "both led in term 2"},
                                    {"diverged", "hold different data"},
                                    {"revision", "had answered with revision 18"},
                                    {"asserted", "failed its assertion"},
                                    {"stalled", "no leader"}}) {
    const samples::Sample sample = samples::failed_node(name);
    const ReportInput& input = sample.input;
    EXPECT_EQ(exit_code(input), 1);
    for (const std::string& text : {render_terminal(input, {}), render_markdown(input), render_junit(input),
                                    render_html(input), render_annotations(input), render_verdict_json(input)}) {
      EXPECT_NE(text.find(words), std::string::npos) << text;
      EXPECT_NE(text.find(name), std::string::npos) << text;
    }
    const Value json = parse_json(render_verdict_json(input)).value();
    EXPECT_EQ(json.get("verdict"), Value("invalid"));
    EXPECT_EQ(json.get("history_verdict"), Value("valid"));
    const std::vector<Finding> read = read_findings(render_verdict_json(input));
    ASSERT_EQ(read.size(), 1U);
    EXPECT_EQ(read[0].signature, input.observed[0].signature);
    EXPECT_NE(input.observed[0].fault_before.find("after n2 was killed"), std::string::npos);
  }
}

TEST(NodeFindings, AnExcusedExitIsReportedAndLeavesTheRunValid) {
  const samples::Sample sample = samples::failed_node("excused");
  EXPECT_EQ(exit_code(sample.input), 0);
  EXPECT_NE(render_terminal(sample.input, {}).find("not a finding: n2 exited 1 time; its disk was made to fail"),
            std::string::npos);
}

TEST(NodeFindings, AnInconclusiveRunIsUnknown) {
  const samples::Sample sample = samples::failed_node("inconclusive");
  EXPECT_EQ(exit_code(sample.input), 2);
  EXPECT_EQ(contradiction(sample.input), "7 of 9 written keys could not be read at the end.");
}

TEST(NodeFindings, ACrashBesideAnAnomalyIsReportedAfterIt) {
  samples::Sample sample = samples::named("stale-read");
  sample.input.observed = samples::failed_node("crashed").input.observed;
  EXPECT_EQ(headline(sample.input), "✗ Not linearizable");
  for (const std::string& text :
       {render_terminal(sample.input, {}), render_markdown(sample.input), render_junit(sample.input),
        render_html(sample.input), render_annotations(sample.input)})
    EXPECT_NE(text.find("out of range"), std::string::npos) << text;
  const std::vector<Finding> read = read_findings(render_verdict_json(sample.input));
  ASSERT_EQ(read.size(), 2U);
  EXPECT_EQ(read[0].detector, "stale-read");
}

TEST(NodeFindings, VerdictsOfEarlierVersionsAreRead) {
  const auto read = read_findings(R"({"anomalies":[{"class":"a"},{"class":"a"},3],"observed":[{"detector":"I:D"}]})");
  ASSERT_EQ(read.size(), 2U);
  EXPECT_EQ(read[1].detector, "I:D");
  EXPECT_TRUE(read_findings("{").empty());
}

TEST(NodeLogs, LinesStandAtTheirArrivalUnlessTheirOwnTimeIsJustBefore) {
  using std::chrono::milliseconds;
  const std::string log = "no time\n1970-01-01T00:00:01.95Z close\n1970-01-01T00:09:00.5Z wrong clock\n";
  const LogArrival arrivals[] = {{8, 1'000'000'000}, {log.size(), 2'000'000'000}};
  const NodeLog read = parse_node_log("n1", "daemon.log", log, {}, arrivals);
  ASSERT_EQ(read.lines.size(), 3U);
  EXPECT_EQ(read.lines[0].since, milliseconds(1000));
  EXPECT_EQ(read.lines[1].since, milliseconds(1950));
  EXPECT_EQ(read.lines[2].since, milliseconds(2000));
}

}  // namespace
}  // namespace faultline
