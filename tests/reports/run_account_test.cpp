#include "reports/run/run_account.hpp"

#include <faultline/formats.hpp>
#include <faultline/system_event.hpp>

#include <gtest/gtest.h>

#include <map>

namespace faultline::reports {
namespace {

using std::chrono::milliseconds;

// A history whose events may be given in any order. Times are milliseconds.
class Account : public testing::Test {
 protected:
  void request(Process client, int sent, int ended, EventType outcome, const char* f = "write",
               const Value& value = 1) {
    add(sent, Event{.process = client, .f = f, .value = value}.with("node", "n" + std::to_string(client % 3 + 1)));
    const Event completion{.type = outcome, .process = client, .f = f, .value = value};
    add(ended, outcome == EventType::ok ? completion : completion.with("error", "no leader"));
  }
  // Clients 0 to 2 take turns, and a write succeeds every 10 ms.
  void serve(int from, int to) {
    for (int ms = from; ms < to; ms += 10) request(ms / 10 % 3, ms, ms + 2, EventType::ok);
  }
  void write_in_term(std::int64_t term, int sent, int ended) {
    add(sent, {.process = 7, .f = "write", .value = 1});
    add(ended, Event{.type = EventType::ok, .process = 7, .f = "write", .value = 1}.with("raft_term", term));
  }
  void refuse_reads_addressed_to(const char* node, int from, int to) {
    for (int ms = from; ms < to; ms += 10) {
      add(ms, Event{.process = 1, .f = "read"}.with("to", node));
      add(ms + 2, Event{.type = EventType::fail, .process = 1, .f = "read"}.with("node", node).with("error", "down"));
    }
  }
  void refuse(int from, int to) {
    for (int ms = from; ms < to; ms += 10) request(ms / 10 % 3, ms, ms + 2, EventType::fail);
  }
  void step(const std::string& f, int from, int to, const Value& fault = {}) {
    add(from, {.process = nemesis_process, .f = f, .value = fault});
    add(to, {.type = EventType::info, .process = nemesis_process, .f = f, .value = fault});
  }
  void fault(const std::string& kind, const char* node, int from, int to) {
    const Value asked = Value::map({{"kind", kind}, {"nodes", Value::list({node})}});
    step("start-" + kind, from, from + 1, asked);
    step("stop-" + kind, to, to + 1, asked);
  }
  void sample(int ms, const char* node, const char* role, std::optional<std::int64_t> term) {
    add(ms, to_note({.kind = SystemEvent::Kind::status, .nodes = {node}, .time = at(ms), .status = {role, term}}));
  }
  void note_failover(int ms, Duration waited) {
    add(ms + 20, to_note({.kind = SystemEvent::Kind::expectation,
                          .nodes = {"n2", "n3"},
                          .time = at(ms),
                          .what = "failover",
                          .waited = waited,
                          .result = WaitResult::met}));
  }

  [[nodiscard]] RunAccount account() const {
    History history;
    for (const auto& [ms, event] : events_) EXPECT_TRUE(history.append(event).ok()) << ms;
    return run_account(history);
  }
  [[nodiscard]] std::vector<std::string> sentences() const {
    std::vector<std::string> all;
    for (const Outage& outage : account().outages) all.push_back(outage.sentence());
    return all;
  }
  static Instant at(int ms) { return Instant(milliseconds(ms)); }

 private:
  void add(int ms, Event event) {
    event.time = at(ms);
    events_.emplace(ms, std::move(event));
  }
  std::multimap<int, Event> events_;
};

using Sentences = std::vector<std::string>;

TEST_F(Account, AWriteThatHangsWhileLaterOnesSucceedIsNoOutage) {
  serve(0, 1000);
  request(7, 505, 5500, EventType::info);
  EXPECT_EQ(sentences(), Sentences());
}

TEST_F(Account, TheLastWriteOfARunHangingIsNoOutageWhileTheOtherClientsAreIdle) {
  serve(0, 1000);
  request(7, 1005, 5000, EventType::info);
  serve(5010, 5040);
  EXPECT_EQ(sentences(), Sentences());
}

TEST_F(Account, ClientsThatAllHangAreInAnOutageAlthoughTheySendNothing) {
  serve(0, 1000);
  for (const Process client : {0, 1, 2}) request(client, 1000 + static_cast<int>(client), 3000, EventType::ok);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2 s."});
}

TEST_F(Account, AnOutageThatOutlastsTheWorkloadIsALowerBound) {
  serve(0, 1000);
  for (const Process client : {0, 1, 2}) request(client, 1000 + static_cast<int>(client), 6000, EventType::info);
  step("heal-all", 2500, 2600);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for at least 1.5 s."});
}

TEST_F(Account, ThePauseAfterTheLastHealingIsNotPartOfAnOutage) {
  serve(0, 1000);
  refuse(1000, 3000);
  step("heal-all", 3000, 3010);
  refuse(3890, 3900);
  serve(3900, 4000);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for at least 1.99 s."});
}

TEST_F(Account, FinalReadsOfADeadNodeAreNoOutageUnlessTheNodeThatAnsweredFailsToo) {
  serve(0, 1000);
  step("heal-all", 1000, 1010);
  for (int ms = 1100; ms < 1400; ms += 10) request(0, ms, ms + 2, EventType::ok, "read");
  for (int ms = 1400; ms < 5000; ms += 10) request(1, ms, ms + 2, EventType::fail, "read");
  EXPECT_EQ(sentences(), Sentences());
  request(0, 2005, 2007, EventType::fail, "read");
  EXPECT_EQ(sentences(), Sentences{"No read succeeded for at least 3.59 s."});
}

TEST_F(Account, FinalReadsOfADeadNodeAreNoOutageIfTheOthersAnswerWhenTheyAreAskedAgain) {
  serve(0, 1000);
  step("heal-all", 1000, 1010);
  for (int ms = 1100; ms < 1400; ms += 10) request(0, ms, ms + 2, EventType::ok, "read");
  for (int ms = 1400; ms < 5000; ms += 10) request(1, ms, ms + 2, EventType::fail, "read");
  request(0, 5000, 5002, EventType::ok, "read");
  EXPECT_EQ(sentences(), Sentences());
}

TEST_F(Account, ReadsThatAreAddressedToADeadNodeAreNoOutageUnlessOtherReadsFailToo) {
  for (int ms = 0; ms < 1000; ms += 10) request(0, ms, ms + 2, EventType::ok, "read");
  refuse_reads_addressed_to("n2", 1000, 5000);
  EXPECT_EQ(sentences(), Sentences());
  request(2, 2005, 2007, EventType::fail, "read");
  EXPECT_EQ(sentences(), Sentences{"No read succeeded for at least 3.99 s."});
}

TEST_F(Account, AnOutageContinuesWhenRequestsStillFailAfterTheLastHealing) {
  serve(0, 1000);
  refuse(1000, 3000);
  step("heal-all", 3000, 3010);
  refuse(3900, 5000);
  serve(5000, 5100);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 4 s."});
}

TEST_F(Account, TransactionsThatOnlyReadDoNotEndAnOutageOfWrites) {
  serve(0, 1000);
  refuse(1000, 3000);
  for (int ms = 0; ms < 3000; ms += 50)
    request(9, ms, ms + 2, EventType::ok, "txn", parse_json(R"([["r",1,null]])").value());
  serve(3000, 3100);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2 s."});
}

TEST_F(Account, AnOutageIsBlamedOnTheFaultThatHitTheLeaderAndOneAfterARestartOnTheRestart) {
  sample(0, "n1", "leader", 1);
  fault("kill", "n1", 995, 5000);
  fault("clock", "n2", 998, 1500);
  serve(0, 1000);
  refuse(1000, 3000);
  serve(3000, 5100);
  refuse(5100, 6100);
  serve(6100, 7000);
  EXPECT_EQ(sentences(), (Sentences{"No write succeeded for 2 s after the leader n1 was killed.",
                                    "No write succeeded for 1 s after n1 was restarted."}));
}

TEST_F(Account, AnOutageThatFollowsAHealingIsNotBlamedOnASkewAndCountsAsRecovery) {
  sample(0, "n1", "leader", 1);
  fault("pause", "n3", 500, 3000);
  fault("clock", "n1", 1000, 2000);
  serve(0, 4300);
  refuse(4300, 6000);
  serve(6000, 7000);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 1.7 s after n3 was resumed."});
  EXPECT_EQ(account().recoveries.at(0).took, milliseconds(3002));
}

TEST_F(Account, AnOutageThatNoFaultPrecedesIsBlamedOnNothing) {
  sample(0, "n1", "leader", 1);
  fault("clock", "n1", 100, 9000);
  serve(0, 4000);
  refuse(4000, 6000);
  serve(6000, 7000);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2 s."});
  sample(6100, "n2", "leader", 2);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2 s during an election."});
}

TEST_F(Account, AnOutageAfterAHealingAndAStepOfAClockListsBothAndBlamesNeither) {
  fault("pause", "n3", 500, 2000);
  fault("clock", "n1", 3980, 9000);
  serve(0, 4000);
  refuse(4000, 6000);
  serve(6000, 7000);
  EXPECT_EQ(account().outages.at(0).fault, std::nullopt);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2 s. Its cause is not known; before it, n3 was resumed, and "
                                   "the clock of n1 was changed."});
}

TEST_F(Account, ANodeThatWasAheadInItsTermHasDeposedTheLeaderWhateverAClockDidMeanwhile) {
  sample(0, "n2", "leader", 6);
  fault("pause", "n3", 1000, 4000);
  fault("clock", "n2", 6200, 10000);
  sample(7010, "n2", "follower", 7);
  sample(9000, "n2", "leader", 8);
  serve(0, 7000);
  refuse(7000, 9000);
  serve(9000, 11000);
  // The term that n3 takes from the others says nothing.
  sample(7020, "n3", "candidate", 7);
  EXPECT_NE(account().outages.at(0).fault, 0U);
  sample(6000, "n3", "candidate", 7);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2 s after n3 was resumed, and n3 deposed the leader n2 with "
                                   "a higher term."});
  EXPECT_TRUE(account().faults.at(0).write_outage);
}

TEST_F(Account, AFollowerThatHasBeenAwayForAWhileIsNotBlamedAlthoughItIsAheadInItsTerm) {
  sample(0, "n2", "leader", 6);
  fault("pause", "n3", 1000, 12000);
  sample(2000, "n3", "candidate", 7);
  sample(7500, "n2", "follower", 7);
  serve(0, 7000);
  refuse(7000, 9000);
  serve(9000, 13000);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2 s. Its cause is not known; before it, n3 was paused."});
}

TEST_F(Account, AFaultThatHasJustEndedDoesNotOutrankOneInForce) {
  fault("packet", "n2", 500, 9000);
  fault("pause", "n3", 1000, 3900);
  serve(0, 4000);
  refuse(4000, 6000);
  serve(6000, 10000);
  EXPECT_EQ(account().outages.at(0).fault, std::nullopt);
}

TEST_F(Account, ARecoveryThatTheNextFaultInterruptsIsALowerBound) {
  fault("pause", "n3", 500, 3000);
  serve(0, 4300);
  refuse(4300, 7130);
  serve(7130, 9000);
  EXPECT_FALSE(account().recoveries.at(0).is_cut_short);
  fault("kill", "n2", 6070, 8000);
  EXPECT_EQ(account().recoveries.at(0).took, milliseconds(3070));
  EXPECT_TRUE(account().recoveries.at(0).is_cut_short);
}

TEST_F(Account, AnOutageIsWholeAlthoughMostClientsKeepReading) {
  serve(0, 1000);
  for (int ms = 5; ms < 4000; ms += 10) request(20 + ms / 10 % 9, ms, ms + 2, EventType::ok, "read");
  for (const auto& [client, sent] : {std::pair(0, 1000), {1, 1200}, {2, 2200}})
    request(client, sent, 3200, EventType::ok);
  serve(3210, 4000);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2.2 s."});
}

TEST_F(Account, AnOutageIsWholeAlthoughClientsThatTimeOutSendAgain) {
  serve(0, 1000);
  for (const Process client : {0, 1, 2}) request(client, 1000 + static_cast<int>(client), 4500, EventType::ok);
  for (const Process client : {3, 4, 5}) request(client, 3800 + static_cast<int>(client), 4600, EventType::ok);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 3.5 s."});
}

TEST_F(Account, AFaultThatBeginsDuringAnOutageIsNotNamed) {
  fault("pause", "n1", 1000, 5000);
  fault("kill", "n3", 1500, 3000);
  serve(0, 1000);
  refuse(1000, 3200);
  serve(3200, 6000);
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2.2 s after n1 was paused."});
}

TEST_F(Account, WritesAreOutAsLongAsAllClientsHangInReads) {
  serve(0, 1000);
  for (int ms = 5; ms < 1000; ms += 10) request(9, ms, ms + 2, EventType::ok, "read");
  for (const Process client : {0, 1, 2}) request(client, 1000 + static_cast<int>(client), 3000, EventType::ok, "read");
  serve(3010, 4000);
  const RunAccount whole = account();
  const Outage* outage = whole.write_outage_during(at(2000), Duration());
  ASSERT_NE(outage, nullptr);
  EXPECT_EQ(outage->length(), "2.01 s");
}

TEST_F(Account, AFailoverEndsWithTheFirstWriteOfTheNewTermHoweverEarlyThatWasSent) {
  sample(0, "n1", "leader", 1);
  serve(0, 1000);
  fault("pause", "n1", 1000, 5000);
  write_in_term(2, 1010, 2000);
  sample(2200, "n2", "leader", 2);
  serve(2900, 3000);
  EXPECT_EQ(account().leaders.at(1).from, at(2000));
  EXPECT_EQ(account().faults.at(0).failover, milliseconds(1000));
}

TEST_F(Account, ALeaderThatServesOnlyOnceTheFaultIsUndoneHasNotFailedOver) {
  sample(0, "n1", "leader", 1);
  serve(0, 1000);
  fault("pause", "n1", 1000, 9000);
  sample(2000, "n2", "leader", 2);
  refuse(1000, 9500);
  serve(9500, 9900);
  EXPECT_FALSE(account().faults.at(0).has_failed_over);
}

TEST_F(Account, ALeaderThatIsSeenOnlyAfterTheLastWriteHasFailedOver) {
  sample(0, "n1", "leader", 1);
  serve(0, 1000);
  fault("pause", "n1", 1000, 5000);
  refuse(1000, 2000);
  sample(2200, "n2", "leader", 2);
  EXPECT_FALSE(account().faults.at(0).has_failed_over);
  serve(2000, 2100);
  EXPECT_EQ(account().faults.at(0).failover, milliseconds(1002));
}

TEST_F(Account, AFailoverIsTimedFromItsFaultWhateverTheLastWaitWas) {
  fault("pause", "n1", 1000, 5000);
  serve(0, 1000);
  refuse(1000, 2800);
  serve(2800, 6000);
  note_failover(2798, milliseconds(4));
  EXPECT_EQ(account().faults.at(0).failover, milliseconds(1802));
  EXPECT_EQ(account().recoveries.at(0).took, milliseconds(12));
}

TEST_F(Account, AnOutageSaysThatAnotherNodeWasDown) {
  fault("kill", "n3", 500, 3000);
  fault("pause", "n1", 1000, 5000);
  serve(0, 1000);
  refuse(1000, 3200);
  serve(3200, 6000);
  note_failover(3010, milliseconds(190));
  EXPECT_EQ(sentences(), Sentences{"No write succeeded for 2.2 s after n1 was paused, while n3 was down."});
}

TEST_F(Account, TheLastHealingCountsAsRecoveryOnlyIfTheClusterWasOutUntilThen) {
  step("start-kill", 1000, 1001, Value::map({{"kind", "kill"}, {"nodes", Value::list({"n1", "n2", "n3"})}}));
  step("heal-all", 3000, 4500);
  serve(0, 1000);
  EXPECT_EQ(account().unserved_healing, Duration());
  refuse(1000, 3000);
  EXPECT_EQ(account().unserved_healing, milliseconds(1500));
}

TEST_F(Account, AFailoverThatNoClientWaitedForHasNoTime) {
  fault("pause", "n1", 1000, 9000);
  serve(0, 1000);
  serve(8000, 8500);
  note_failover(8000, milliseconds(2));
  EXPECT_TRUE(account().faults.at(0).has_failed_over);
  EXPECT_EQ(account().faults.at(0).failover, std::nullopt);
}

TEST_F(Account, ADeposedLeaderThatStillClaimsToLeadIsNoNewLeader) {
  sample(0, "n1", "leader", 1);
  sample(1000, "n2", "leader", 2);
  sample(1500, "n1", "leader", 1);
  sample(2000, "n2", "leader", 2);
  fault("kill", "n2", 3000, 4000);
  sample(3500, "n1", "leader", 3);
  const std::vector<Leadership> leaders = account().leaders;
  ASSERT_EQ(leaders.size(), 3U);
  EXPECT_EQ(leader_at(leaders, at(1700)), "n2");
  EXPECT_EQ(leader_at(leaders, at(3200)), "");
  EXPECT_EQ(leader_at(leaders, at(9000)), "n1");
}

}  // namespace
}  // namespace faultline::reports
