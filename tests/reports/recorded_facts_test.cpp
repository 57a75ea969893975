// Sentences follow from what a run recorded, and what version 0.6 stored as words is still understood.
#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include <fstream>

#include "history/client_names.hpp"
#include "history/notes/node_cause.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "reports/identity.hpp"
#include "reports/outcome.hpp"
#include "reports/properties/property_list.hpp"
#include "reports/run/run_account.hpp"
#include "reports/stored/versions.hpp"
#include "reports/story.hpp"
#include "tests/support/paths.hpp"
#include "tests/support/stored_verdict.hpp"

namespace faultline::reports {
namespace {

using std::chrono::seconds;

class RecordedFacts : public testing::Test {
 protected:
  void add(int second, Event event) {
    event.time = Instant(seconds(second));
    ASSERT_TRUE(history_.append(std::move(event)).ok());
  }
  void note(int second, std::string_view f, const std::string& json, EventType type = EventType::info) {
    add(second, {.type = type, .process = nemesis_process, .f = std::string(f), .value = parse_json(json).value()});
  }
  void fault(int second, const char* f, const std::string& json) {
    for (const EventType type : {EventType::invoke, EventType::info}) note(second, f, json, type);
  }
  History history_;
};

TEST_F(RecordedFacts, OnlyAPartitionInBothDirectionsCutsANodeOff) {
  for (const auto& [grudge, words] : {std::pair(R"({"n1":["n2","n3"],"n2":["n1"],"n3":["n1"]})", "n1 was cut off"),
                                      {R"({"n1":["n2","n3"]})", "the links to n1 were cut one way"},
                                      {R"({"n2":["n1"],"n3":["n1"]})", "the links from n1 were cut one way"},
                                      {R"({"n1":["n2"],"n3":["n1"]})", "the links n2→n1, n1→n3 were cut"}}) {
    history_ = {};
    fault(1, "start-partition", std::string(R"({"kind":"partition","grudge":)") + grudge + "}");
    EXPECT_EQ(fault_bands(history_).at(0).in_words(), words);
  }
}

TEST_F(RecordedFacts, ABridgeCutsNoNodeOff) {
  fault(1, "start-partition",
        R"({"kind":"partition","grudge":{"n1":["n2"],"n2":["n1"]},"parameters":{"shape":"bridge"}})");
  EXPECT_EQ(fault_bands(history_).at(0).in_words(), "the link between n1 and n2 was cut");
}

TEST_F(RecordedFacts, ACrashPointIsNotDatedAsIfItHadFiredAtItsStartOrEnd) {
  fault(1, "start-crash_point", R"({"kind":"crash_point","nodes":["n1"]})");
  add(2, to_note({.kind = SystemEvent::Kind::lost_writes, .what = "1 append is gone"}));
  fault(5, "stop-crash_point", R"({"kind":"crash_point","nodes":["n1"],"done":{"crashed":1}})");
  add(6, to_note({.kind = SystemEvent::Kind::exited, .nodes = {"n1"}}));
  EXPECT_EQ(node_findings(history_).at(0).sentence, "1 append is gone.");
  EXPECT_EQ(node_findings(history_).at(1).fault_before, "5 s after n1 was set to crash at a file call");
}

TEST_F(RecordedFacts, APowerLossIsDatedAtTheEndOfItsHeldSyncs) {
  const std::string power = R"({"kind":"kill","nodes":["n1"],"parameters":{"disk":"lose_unsynced","hold":"2s"}})";
  note(1, "start-kill", power, EventType::invoke);
  note(3, "start-kill", power);
  fault(4, "stop-kill", power);
  add(6, to_note({.kind = SystemEvent::Kind::exited, .nodes = {"n1"}}));
  add(7, Event{.process = 0, .f = "read"}.with("node", "n1"));
  EXPECT_EQ(node_findings(history_).at(0).fault_before, "3 s after n1 lost power");
  EXPECT_EQ(fault_phase(history_, fault_bands(history_), 0), "4 s after n1 lost power");
}

TEST_F(RecordedFacts, TheFaultOfARequestIsNoSkewWhileAnotherFaultHoldsItsNode) {
  const std::string step = R"({"kind":"clock","nodes":["n1"],"parameters":{"change":"jump","by":"3ms"},"done":)";
  const auto phase_of_read = [&](int second) {
    add(second, Event{.process = second, .f = "read"}.with("node", "n1"));
    return fault_phase(history_, fault_bands(history_), static_cast<OperationIndex>(history_.operation_count() - 1));
  };
  fault(1, "start-pause", R"({"kind":"pause","nodes":["n1"]})");
  fault(2, "start-clock", step + R"({"clock_reads":0,"unread":["n1"]}})");
  EXPECT_EQ(phase_of_read(3), "2 s into pause n1");
  fault(4, "stop-pause", R"({"kind":"pause","nodes":["n1"]})");
  fault(5, "stop-clock", step + R"({"clock_reads":0,"unread":["n1"]}})");
  EXPECT_EQ(phase_of_read(6), "2 s after resume of n1") << "no node has read that clock";
}

TEST_F(RecordedFacts, WhatIsLeftOfAMonotonicJumpIsNoWallClockSkewAndEndsWithTheRestart) {
  const auto jump = [](const char* clock, const char* done) {
    return std::string(R"({"kind":"clock","nodes":["n1"],"parameters":{"change":"jump","clock":")") + clock +
           R"("},"done":)" + done + "}";
  };
  fault(1, "start-clock", jump("mono", R"({"skewed":{"n1":80000}})"));
  fault(2, "stop-clock", jump("mono", R"({"skewed":{"n1":80000},"healed":["n1"],"slewing_ms":{"n1":160000}})"));
  fault(4, "start-clock", jump("both", R"({"skewed":{"n1":79012}})"));
  fault(6, "stop-clock", jump("both", R"({"skewed":{"n1":78012},"healed":["n1"],"slewing_ms":{"n1":156000}})"));
  fault(10, "heal-all", R"({"done":{"clocks":{"n1":null,"n2":0.02}}})");
  const std::vector<ClockOffset> offsets = clock_offsets(history_);
  EXPECT_EQ(std::ranges::count(offsets, true, &ClockOffset::wall), 0);
  EXPECT_NEAR(offsets.at(offsets.size() - 2).seconds, 76, 0.1);
  EXPECT_EQ(offsets.back().seconds, 0);
  EXPECT_LT(offsets.back().time, Instant(seconds(11)));
  EXPECT_EQ(restarted_for_clocks(history_), std::set<std::string>{"n1"});
}

TEST_F(RecordedFacts, ARollbackIsDatedByItsLastLostWrite) {
  add(2, to_note({.kind = SystemEvent::Kind::lost_writes,
                  .what = "9 keys are gone",
                  .waited = seconds(7),
                  .cause = "lost: the cluster went back to older data"}));
  fault(3, "start-kill", R"({"kind":"kill","nodes":["n1"]})");
  EXPECT_EQ(node_findings(history_).at(0).time, Instant(seconds(9)));
  EXPECT_EQ(node_findings(history_).at(0).sentence, "9 keys are gone.");
}

TEST_F(RecordedFacts, AFailedRestartIsNotBothAFindingAndExcused) {
  add(1, to_note({.kind = SystemEvent::Kind::restart_failed, .nodes = {"n3"}, .excuse = "it was refused"}));
  EXPECT_EQ(excused_failures(history_).size(), 1U);
  add(2, to_note({.kind = SystemEvent::Kind::restart_failed, .nodes = {"n3"}}));
  EXPECT_TRUE(excused_failures(history_).empty());
  EXPECT_TRUE(excused_causes(history_).empty());
}

TEST_F(RecordedFacts, AnOutageThatOutlastsTheClientsHasTheLengthOfItsFinding) {
  for (int write = 0; write < 114; ++write) {
    const int second = std::max(write - 100, 0);
    const Event sent = Event{.process = 0, .f = "write", .value = 1}.with("node", "n1");
    Event answer = second == 0 ? sent : sent.with("error", "no leader");
    answer.type = second == 0 ? EventType::ok : EventType::fail;
    add(second, sent);
    add(second, answer);
  }
  add(26,
      to_note(
          {.kind = SystemEvent::Kind::stalled, .time = Instant(seconds(1)), .what = "outage", .waited = seconds(25)}));
  EXPECT_EQ(run_account(history_).outages.at(0).lasted, seconds(25));
  EXPECT_EQ(outages_by_node(history_).at("n1").at(0).lasted, seconds(25));
}

TEST_F(RecordedFacts, AFindingQuotesTheMessageOfALogLineInJson) {
  add(1, to_note({.kind = SystemEvent::Kind::logged,
                  .nodes = {"n1"},
                  .line = R"({"level":"fatal","ts":17,"msg":"cannot open the log","error":"EOF"})"}));
  EXPECT_EQ(node_findings(history_).at(0).sentence, "n1 logged a fatal error: cannot open the log: EOF");
}

TEST_F(RecordedFacts, AKnownFindingMayQuoteTheSentenceOfAnEarlierVersion) {
  add(1, to_note({.kind = SystemEvent::Kind::restart_failed,
                  .nodes = {"n1"},
                  .what = "exited",
                  .line = R"({"level":"fatal","caller":"wal.go:17","msg":"cannot open the log"})"}));
  const Finding finding =
      read_findings(
          render_verdict_json({.history = &history_, .verdict = Verdict(), .observed = node_findings(history_)}))
          .at(0);
  const auto accepts = [&](const char* says) { return KnownFinding{.says = says}.describes(finding); };
  EXPECT_TRUE(accepts("says: cannot open the log"));
  EXPECT_TRUE(accepts("again with all faults healed: exited"));
  EXPECT_TRUE(accepts(R"("caller":"wal.go:17")"));
  EXPECT_FALSE(accepts("snap.go"));
}

TEST_F(RecordedFacts, TheClientsOfATestHaveLetters) {
  for (const auto& [process, name] : {std::pair(1'000'000, "A"), {1'000'026, "AA"}, {1'001'001, "B2"}})
    EXPECT_EQ(client_text(Event{.process = process}.with(addressee_field, "n1")), name);
  EXPECT_EQ(client_text(Event{.process = 1'000'000}), "1000000");
}

TEST_F(RecordedFacts, AGapIsInTheRowOfItsCheckWhateverItsName) {
  const ReportInput input{
      .history = &history_,
      .goals = {{.name = "status", .reason = "no time", .need = TestGoal::Need::required, .check = "recovery"}}};
  EXPECT_EQ(undecided_properties(input).at(0).id, "recovery");
  EXPECT_EQ(read_goals(render_verdict_json(input)).at(0).check, "recovery");
}

TEST_F(RecordedFacts, RemarksAreStoredAmongTheVersions) {
  const Value object = Value::map({{"etcd", "3.4"}, {"quorum", "unknown"}, {"messages dropped by the router", "7"}});
  const stored::Versions read = stored::read_versions(object);
  EXPECT_EQ(read.of_target.size(), 1U);
  EXPECT_EQ(read.remarks.quorum, "unknown");
  EXPECT_EQ(read.remarks.dropped_messages, 7);
  const ReportInput input{.history = &history_, .run = RunInfo{.versions = read.of_target, .remarks = read.remarks}};
  EXPECT_EQ(parse_json(render_verdict_json(input)).value().get("versions"), object);
}

TEST_F(RecordedFacts, TheWordsOfAnEarlierVersionBecomeFields) {
  note(1, "restart-failed", R"({"nodes":["n1"],"what":"not ready within 30 s"})");
  EXPECT_EQ(cause_of(system_events(history_).at(0)), "stalled: a restarted node does not become ready");
  note(2, violation_note_name, R"({"rule":"one-vote","rows":[{"label":"RequestVote, term 4"}]})");
  EXPECT_EQ(rule_violations(history_).at(0).rows.at(0).request, RaftMessage::Kind::vote);
  EXPECT_EQ(rule_violations(history_).at(0).rows.at(0).term, 4);
  EXPECT_EQ(read_goals(R"({"tested":[{"area":"fault","name":"an effect of stop","need":"noted"}]})").at(0).check,
            "effect");
  EXPECT_EQ(read_properties(R"({"properties":[{"id":"voters","count":1,"evidence":"3 → 2"}]})").at(0).evidence,
            "voters 3 → 2");
}

std::string released_verdict(const std::string& commit) {
  std::ifstream file(source_path("tests/triage/released/verdicts/" + commit + ".json"));
  return {std::istreambuf_iterator<char>(file), {}};
}

// Each of these releases rendered the same run. Those from d2949fb7 to 8f83157c did so exactly as 0b0b26db.
TEST(ReleasedVerdicts, HaveTheirFindingAndTheChecksOfTheirGoals) {
  for (const char* commit : {"b36a918", "9b47e71", "1eed7693", "0b0b26db", "fd803b84", "c4b767be"}) {
    const RunOutcome outcome = read_outcome(released_verdict(commit));
    ASSERT_EQ(outcome.findings.size(), 1U) << commit;
    EXPECT_EQ(outcome.findings[0].detector, "two-holders") << commit;
    EXPECT_EQ(exit_code(outcome), 1) << commit;
  }
  const std::vector<TestGoal> upgraded = read_goals(released_verdict("0b0b26db"));
  EXPECT_EQ(upgraded.size(), 7U);
  EXPECT_TRUE(
      std::ranges::equal(upgraded, read_goals(released_verdict("fd803b84")), {}, &TestGoal::check, &TestGoal::check));
}

}  // namespace
}  // namespace faultline::reports
