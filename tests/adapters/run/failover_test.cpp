#include "workloads/service/service_watch.hpp"

#include <faultline/formats.hpp>
#include <faultline/grudge.hpp>

#include <gtest/gtest.h>

#include "adapters/features/suite/presets/landmarks.hpp"
#include "workloads/recovery.hpp"

#include <algorithm>

namespace faultline::runner {
namespace {

using std::chrono::seconds;

struct FailoverRecord {
  std::uint64_t served = 0;
  std::optional<SystemEvent> outage = {};
};

// A history of three nodes, second by second.
class Failover : public testing::Test {
 protected:
  void note(const std::string& f, const Fault& fault, const Value& error = {}, const Value& done = {}) {
    Event event{.process = nemesis_process, .f = f, .value = to_value(fault), .time = now_};
    ASSERT_TRUE(history_.append(event));
    event.type = EventType::info;
    if (!done.is_null()) event.value = Value::map({{"kind", fault.kind}, {"done", done}});
    ASSERT_TRUE(history_.append(error.is_null() ? event : event.with("error", error)));
  }
  void start(const Fault& fault) { note("start-" + fault.kind, fault); }
  void stop(const Fault& fault) { note("stop-" + fault.kind, fault); }
  void ask(const std::vector<NodeName>& nodes, int duration, EventType outcome = EventType::fail,
           const Value& silence = {}) {
    for (int second = 0; second < duration; ++second) {
      now_ += seconds(1);
      for (const NodeName& node : nodes) {
        const Event write{.process = node.back() - '1', .f = "write", .key = "r", .value = 1, .time = now_};
        Event completion = write.with("node", node);
        completion.type = outcome;
        if (!silence.is_null()) completion = completion.with(silent_client_field, silence);
        ASSERT_TRUE(history_.append(write) && history_.append(completion));
      }
    }
  }
  // Faultline itself does not run from `frozen_from` on.
  FailoverRecord check(Instant frozen_from = never) {
    note("heal-all", {});
    service::ServiceWatch watch({.nodes = {"n1", "n2", "n3"},
                                 .workers = 3,
                                 .limits = {seconds(10), seconds(3)},
                                 .before = {.writes = Availability::Level::somewhere}});
    Instant clock{};
    for (EventIndex i = 0; i < history_.size(); ++i) {
      for (; clock < std::min(history_.time(i), frozen_from); clock += std::chrono::milliseconds(100))
        watch.advance(clock);
      watch.see(history_.event(i));
    }
    FailoverRecord record;
    for (const SystemEvent& event : watch.finish(history_)) {
      if (event.is_finding()) record.outage = event;
      if (event.what == "failover" && event.result == WaitResult::met) ++record.served;
    }
    return record;
  }
  [[nodiscard]] std::optional<Duration> recovery() const { return longest_recovery(history_, 3); }

  static Fault cut() { return {.kind = "partition", .grudge = {{"n1", {"n2", "n3"}}, {"n2", {"n1"}}, {"n3", {"n1"}}}}; }

 private:
  History history_;
  Instant now_{};
};

// Who owes a write while these members have changed, and one node is cut off.
Nodes owing_after(const char* change, const NodeName& cut_off, bool is_raft = true) {
  service::FaultState state({"n1", "n2", "n3"}, {seconds(10), seconds(3)});
  if (is_raft) state.assume_raft(seconds(10));
  const Fault partition{.kind = "partition", .grudge = isolate({"n1", "n2", "n3", "n4"}, {cut_off})};
  for (const EventType type : {EventType::invoke, EventType::info}) {
    state.see_note({.type = type, .f = "start-membership", .value = parse_json(change).value()});
    state.see_note({.type = type, .f = "start-partition", .value = to_value(partition)});
  }
  return state.duty().nodes;
}

TEST(FailoverAfterMemberChange, OnlyARaftsMajorityOfBothItsOldAndItsNewMembersOwesIt) {
  const char* const added = R"({"parameters":{"change":"grow"},"done":{"added":["n4"]}})";
  EXPECT_EQ(owing_after(added, "n1"), (Nodes{"n2", "n3", "n4"}));
  EXPECT_EQ(owing_after(added, "n1", /*is_raft=*/false), Nodes());
  EXPECT_EQ(owing_after(R"({"parameters":{"change":"grow","non_voter":true},"done":{"added":["n4"]}})", "n1"),
            (Nodes{"n2", "n3"}));
  EXPECT_EQ(owing_after(R"({"parameters":{"change":"grow"},"done":{"refused":{"n4":"no answer"}}})", "n1"), Nodes());
  const char* const removal = R"({"nodes":["n3"],"parameters":{"change":"shrink"},"done":{"requested":["n1"]}})";
  EXPECT_EQ(owing_after(removal, "n3"), (Nodes{"n1", "n2"}));
  EXPECT_EQ(owing_after(removal, "n1"), Nodes());
}

TEST_F(Failover, AMajorityThatRefusesWritesBeyondTheLimitIsAnOutage) {
  start(cut());
  ask({"n2", "n3"}, 6);
  const SystemEvent outage = check().outage.value_or(SystemEvent());
  EXPECT_EQ(outage.nodes, (std::vector<std::string>{"n2", "n3"}));
  EXPECT_EQ(outage.waited, seconds(4)) << "from the first write to the first one after the limit";
}

Fault clock_step(const char* clock, const char* by) {
  return {.kind = "clock",
          .nodes = {"n2", "n3"},
          .parameters = Value::map({{"clock", clock}, {"change", "jump"}, {"by", by}})};
}

TEST_F(Failover, AWallClockThatSteppedBackExcusesNothing) {
  start(clock_step("wall", "-3600s"));
  start(cut());
  ask({"n2", "n3"}, 6);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, AFrozenWallClockExcusesNothing) {
  start({.kind = "clock", .nodes = {"n2", "n3"}, .parameters = Value::map({{"clock", "wall"}, {"change", "freeze"}})});
  start(cut());
  ask({"n2", "n3"}, 6);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, NoClockOfTheNodeThatIsCutOffExcusesTheOthers) {
  start({.kind = "clock", .nodes = {"n1"}, .parameters = Value::map({{"clock", "mono"}, {"change", "freeze"}})});
  start(cut());
  ask({"n2", "n3"}, 6);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, AWallClockThatWasAheadAndIsRightAgainExcusesNothing) {
  start(clock_step("wall", "3600s"));
  stop(clock_step("wall", "3600s"));
  ask({"n1", "n2", "n3"}, 2, EventType::ok);
  start(cut());
  ask({"n2", "n3"}, 16);
  EXPECT_TRUE(check().outage);
}

Fault drift_of_all_clocks(double rate) {
  return {.kind = "clock",
          .nodes = {"n1", "n2", "n3"},
          .parameters = Value::map({{"clock", "both"}, {"change", "rate"}, {"rate", rate}})};
}

TEST_F(Failover, ASlightDriftInTheMiddleOfAFailoverDoesNotRestartItsTimer) {
  start(cut());
  ask({"n2", "n3"}, 2);
  start(drift_of_all_clocks(0.999));
  ask({"n2", "n3"}, 1);
  stop(drift_of_all_clocks(0.999));
  ask({"n2", "n3"}, 2);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, ASlightDriftLengthensTheLimitByItsShare) {
  service::FaultState state({"n1", "n2", "n3"}, {seconds(10), seconds(4)});
  for (const Fault& fault : {cut(), drift_of_all_clocks(0.8)}) {
    for (const EventType type : {EventType::invoke, EventType::info})
      state.see_note({.type = type, .f = "start-" + fault.kind, .value = to_value(fault)});
  }
  EXPECT_EQ(state.duty().drift, seconds(1));
}

TEST_F(Failover, AStepOfTheWallClockInTheMiddleOfAFailoverDoesNotRestartItsTimer) {
  start(cut());
  ask({"n2", "n3"}, 2);
  start(clock_step("wall", "3600s"));
  stop(clock_step("wall", "3600s"));
  ask({"n2", "n3"}, 3);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, AClockThatRanAtAFifthExcusesOnlyAMajorityThatHasItsNode) {
  const auto is_owed_after_skew_of = [](const char* node) {
    service::FaultState state({"n1", "n2", "n3"}, {seconds(10), seconds(3)});
    Fault skew = drift_of_all_clocks(0.2);
    skew.nodes = {node};
    for (const auto& [f, fault] : {std::pair("start-clock", skew), {"stop-clock", skew}, {"start-partition", cut()}}) {
      for (const EventType type : {EventType::invoke, EventType::info})
        state.see_note({.type = type, .f = f, .value = to_value(fault)});
    }
    return state.duty().is_promised;
  };
  EXPECT_TRUE(is_owed_after_skew_of("n1"));
  EXPECT_FALSE(is_owed_after_skew_of("n2"));
}

TEST_F(Failover, ADiskFaultThatMetNoCallLeavesNoAllowance) {
  const Fault errors{.kind = "io_error", .nodes = {"n2"}};
  start(errors);
  note("stop-io_error", errors, {}, Value::map({{"io_errors", 0}}));
  start(cut());
  ask({"n2", "n3"}, 6);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, ARecoveryIsOwedUnderASlightDrift) {
  start(drift_of_all_clocks(1.001));
  ask({"n1", "n2", "n3"}, 14);
  EXPECT_TRUE(check().outage);
}

// The only write hangs from the start, so no request fails after the limit.
TEST_F(Failover, AMajorityThatStillHasNoLeaderAfterTheLimitHasBrokenIt) {
  const auto has_broken = [](const char* role_of_n2, bool has_exact_roles) {
    service::ServiceWatch watch({.nodes = {"n1", "n2", "n3"},
                                 .workers = 3,
                                 .limits = {seconds(10), seconds(3)},
                                 .before = {.writes = Availability::Level::somewhere},
                                 .has_exact_roles = has_exact_roles});
    watch.see_nodes({{"n1", true, NodeStatus{.role = "leader", .term = 1}}}, Instant());
    for (const EventType type : {EventType::invoke, EventType::info})
      watch.see(
          {.type = type, .process = nemesis_process, .f = "start-partition", .value = to_value(cut()), .time = {}});
    watch.see({.process = 1, .f = "write", .key = "r", .value = 1, .time = {}});
    for (Instant now; now < Instant(seconds(4)); now += std::chrono::milliseconds(100)) {
      watch.see_nodes({{"n2", true, NodeStatus{.role = role_of_n2, .term = 2}, now},
                       {"n3", true, NodeStatus{.role = "follower", .term = 2}, now}},
                      now);
    }
    return std::ranges::any_of(watch.finish(History()), &SystemEvent::is_finding);
  };
  EXPECT_TRUE(has_broken("candidate", true));
  EXPECT_FALSE(has_broken("leader", true));
  EXPECT_FALSE(has_broken("", true));
  EXPECT_FALSE(has_broken("candidate", false));
}

TEST_F(Failover, AMonotonicClockThatSteppedBackExcusesIt) {
  start(clock_step("both", "-3600s"));
  start(cut());
  ask({"n2", "n3"}, 6);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, AStallIsNoFindingAfterAClockFaultThatMayHaveMadeWaitsHang) {
  const Fault skew{.kind = "clock", .nodes = {"n2"}};
  note("start-clock", skew, {}, Value::map({{"unadjusted_waits", Value::list({"n2"})}}));
  stop(skew);
  ask({"n1", "n2", "n3"}, 30);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, AStallIsAFindingAfterAClockFaultWhoseWaitsWereAdjusted) {
  const Fault skew{.kind = "clock", .nodes = {"n2"}};
  start(skew);
  stop(skew);
  ask({"n1", "n2", "n3"}, 30);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, AWriteWithinTheLimitIsEvidence) {
  start({.kind = "kill", .nodes = {"n1"}});
  ask({"n2", "n3"}, 2);
  ask({"n2"}, 4, EventType::ok);
  const FailoverRecord record = check();
  EXPECT_FALSE(record.outage);
  EXPECT_EQ(record.served, 1U);
}

TEST_F(Failover, WithoutRolesTheLossOfOneNodeThatInterruptsNothingIsNoEvidence) {
  start({.kind = "kill", .nodes = {"n1"}});
  ask({"n2", "n3"}, 4, EventType::ok);
  EXPECT_EQ(check().served, 0U);
}

TEST_F(Failover, AWriteThatTheIsolatedNodeHasServedIsNoEvidence) {
  start(cut());
  ask({"n2", "n3"}, 2);
  ask({"n1"}, 1, EventType::ok);
  EXPECT_EQ(check().served, 0U);
}

TEST_F(Failover, AClientsSilenceIsNoAnswerOfANode) {
  start(cut());
  ask({"n2", "n3"}, 6, EventType::fail, client_is_starting);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, TheRecoveryTimeCountsFromTheKillOnlyIfAMajorityWasLeft) {
  const auto recovery_after = [&](const Fault& kill) {
    start(kill);
    ask({"n3"}, 5);
    stop(kill);
    ask({"n3"}, 1, EventType::ok);
    return recovery();
  };
  EXPECT_EQ(recovery_after({.kind = "kill", .nodes = {"n1", "n2"}}), seconds(1));
  EXPECT_EQ(recovery_after({.kind = "kill", .nodes = {"n1"}}), seconds(6));
}

TEST_F(Failover, ANodeThatWasNotAskedMayBeTheNewLeader) {
  start(cut());
  ask({"n1", "n2"}, 20);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, ALeaderThatIsStillHeardMayStayInOffice) {
  start({.kind = "partition", .grudge = {{"n1", {"n2", "n3"}}}});
  ask({"n1", "n2", "n3"}, 20);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, AMajorityThatAFaultTouchesIsNotJudged) {
  start(cut());
  start({.kind = "slow_disk", .nodes = {"n2"}});
  ask({"n2", "n3"}, 20);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, NodesGetTimeToRecoverFromAnEarlierFault) {
  const Fault pause{.kind = "pause", .nodes = {"n2"}};
  start(pause);
  ask({"n1"}, 10, EventType::ok);
  stop(pause);
  start(cut());
  ask({"n2", "n3"}, 12);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, NothingIsJudgedAfterAChangeOfMembersThatCouldNotBeUndone) {
  const Fault shrink{.kind = "membership", .nodes = {"n2"}};
  start(shrink);
  note("stop-membership", shrink, "n2 did not return");
  start(cut());
  ask({"n2", "n3"}, 20);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, AnExcuseEndsWithItsFault) {
  for (const char* kind : {"io_error", "membership", "slow_disk"}) {
    start({.kind = kind, .nodes = {"n2"}});
    stop({.kind = kind, .nodes = {"n2"}});
  }
  start(cut());
  ask({"n2", "n3"}, 20);
  EXPECT_TRUE(check().outage);
}

TEST_F(Failover, ARestartedNodeThatHasNotAnsweredYetGetsTheLimitOfTheRecovery) {
  start({.kind = "kill", .nodes = {"n2"}});
  stop({.kind = "kill", .nodes = {"n2"}});
  start(cut());
  ask({"n2", "n3"}, 12);
  EXPECT_FALSE(check().outage);
}

TEST_F(Failover, TimeInWhichFaultlineDidNotRunDoesNotCount) {
  start(cut());
  ask({"n2", "n3"}, 20);
  EXPECT_FALSE(check(Instant(seconds(2))).outage);
}

}  // namespace
}  // namespace faultline::runner
