// The recovery check and the repeated final reads, against scripted clusters of three nodes.

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <tuple>

#include "scripted_world.hpp"
#include "workloads/recovery.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline {
namespace {

constexpr auto all_nodes = Availability::Level::everywhere, some_nodes = Availability::Level::somewhere;
constexpr Instant healed_at = Instant(2s);

// Whether a node, counted from 0, answers the operation at that time.
using Serves = std::function<bool(Process node, const Event& invocation)>;

bool is_a_read(const Event& invocation) { return invocation.f == "read"; }
bool is_a_probe(const Event& invocation) {
  return invocation.key.is_string() && invocation.key.as_text().starts_with("probe");
}

ScriptedWorld world_where(Serves serves) {
  return ScriptedWorld([serves = std::move(serves)](const Event& event, Rng&) {
    return serves(event.process % 3, event) ? Reply{.value = event.value}
                                            : Reply{.type = EventType::fail, .error = "HTTP 503"};
  });
}

RecoveryPlan recovery_of(std::string_view workload, Availability before = {all_nodes, all_nodes}) {
  return {.workload = find_workload(workload).value(), .nodes = {"n1", "n2", "n3"}, .before = before};
}

RunResult run_in(World& world, RecoveryPlan recovery, std::vector<SystemEvent> observed = {}) {
  const Workload workload = make_workload(recovery.workload.name, {.keys = 2, .rate = 200, .ops_per_key = 20}).value();
  const auto notes = [&observed] {
    std::vector<Event> taken;
    for (const SystemEvent& event : std::exchange(observed, {})) taken.push_back(to_note(event));
    return taken;
  };
  return run({.main = on_clients(workload.clients), .final = workload.final_reads, .recovery = std::move(recovery)},
             world, {.concurrency = 6, .time_limit = healed_at.time_since_epoch(), .notes = notes});
}

// The events of a run whose cluster serves until it is healed, and then as the function says.
std::vector<SystemEvent> events_after(const Serves& serves, Availability before = {all_nodes, all_nodes}) {
  ScriptedWorld world =
      world_where([&](Process node, const Event& e) { return e.time < healed_at || serves(node, e); });
  return system_events(run_in(world, recovery_of("register", before)).history);
}

TEST(Recovery, EveryWorkloadIsProbedWithItsOwnFunctionsAndNoProbeIsRecorded) {
  for (const WorkloadInfo& workload : workloads()) {
    if (!workload.has_spare_keys()) continue;
    SCOPED_TRACE(workload.name);
    ScriptedWorld before = world_where([](Process, const Event&) { return true; });
    RecoveryPlan recovery = recovery_of(workload.name);
    recovery.before = probe_service(recovery, before, {.concurrency = 6});
    EXPECT_EQ(recovery.before.writes, all_nodes);
    EXPECT_EQ(recovery.before.reads, workload.objects == Objects::locks ? Availability::Level::nowhere : all_nodes);
    EXPECT_EQ(before.dispatched.size(), 6U) << "two for each node, and every lock is released";
    for (const Event& probe : before.dispatched)
      EXPECT_NE(workload.functions.find(probe.f), std::string_view::npos) << probe.f;

    ScriptedWorld after = world_where([](Process, const Event&) { return true; });
    EXPECT_TRUE(run({.recovery = recovery}, after, {.concurrency = 6}).history.empty());
    EXPECT_EQ(after.dispatched.size(), 6U);
  }
}

TEST(Recovery, EveryTransferOfAProbeIsRecorded) {
  ScriptedWorld before = world_where([](Process, const Event&) { return true; });
  RecoveryPlan recovery = recovery_of("bank");
  recovery.before = probe_service(recovery, before, {.concurrency = 6});
  EXPECT_EQ(recovery.before, (Availability{all_nodes, Availability::Level::somewhere}));
  EXPECT_EQ(std::ranges::count(before.dispatched, "transfer", &Event::f), 0);

  ScriptedWorld after = world_where([](Process, const Event&) { return true; });
  const History history = run({.recovery = recovery}, after, {.concurrency = 6}).history;
  EXPECT_GT(std::ranges::count(after.dispatched, "transfer", &Event::f), 0);
  EXPECT_EQ(history.operation_count(), after.dispatched.size());
}

// As a live run has it.
RecoveryPlan recovery_with_watch() {
  RecoveryPlan recovery = recovery_of("register");
  recovery.watch = std::make_shared<service::ServiceWatch>(
      service::WatchOptions{.nodes = recovery.nodes, .before = recovery.before, .blindness = "it sees no faults"});
  return recovery;
}

std::set<Process> nodes_asked_for_final_reads(const ScriptedWorld& world) {
  std::set<Process> nodes;
  for (const Event& event : world.dispatched) {
    if (event.time > healed_at && is_a_read(event) && !is_a_probe(event)) nodes.insert(event.process % 3);
  }
  return nodes;
}

TEST(Recovery, TheFinalReadsLeaveOutANodeThatIsKnownNotToServeThem) {
  ScriptedWorld world = world_where([](Process node, const Event& e) { return e.time < healed_at || node != 1; });
  const RunResult result = run_in(world, recovery_with_watch());
  EXPECT_EQ(system_events(result.history, SystemEvent::Kind::stalled).size(), 1U);
  EXPECT_EQ(nodes_asked_for_final_reads(world), (std::set<Process>{0, 2}));
}

TEST(Recovery, ANodeThatHasFailedToCatchUpInTheMainPhaseIsNotAwaitedAgain) {
  ScriptedWorld world = world_where([](Process node, const Event&) { return node != 1; });
  const SystemEvent lag{
      .kind = SystemEvent::Kind::diverged, .nodes = {"n2"}, .time = Instant(), .what = "never caught up"};
  std::ignore = run_in(world, recovery_with_watch(), {lag});
  EXPECT_LT(world.now(), healed_at + 5s);
  EXPECT_EQ(nodes_asked_for_final_reads(world), (std::set<Process>{0, 2}));
}

TEST(Recovery, ASystemOfOneObjectOwesOnlyWhatItsProbesAskFor) {
  for (const auto& [name, f] : {std::pair("register", "write"), {"g-set", "read"}}) {
    ScriptedWorld world = world_where([](Process, const Event&) { return true; });
    RecoveryPlan recovery = recovery_of(name, {all_nodes, all_nodes});
    recovery.workload.only_key = "k";
    EXPECT_TRUE(system_events(run({.recovery = recovery}, world, {.concurrency = 3}).history).empty()) << name;
    if (name == std::string_view("g-set")) {  // Its workload ends with an addition, which is no probe.
      ASSERT_EQ(world.dispatched.at(0).f, "add");
      world.dispatched.erase(world.dispatched.begin());
    }
    EXPECT_EQ(world.dispatched.size(), 3U);
    for (const Event& probe : world.dispatched) EXPECT_EQ(probe.f, f);
  }
}

TEST(Recovery, AClusterThatServesAgainInTimeHasNoEvent) {
  EXPECT_TRUE(events_after([](Process, const Event& e) { return e.time > healed_at + 29s; }).empty());
}

TEST(Recovery, AClusterThatOnlyReadsHasStalledForWrites) {
  const auto events = events_after([](Process, const Event& e) { return is_a_read(e); });
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].kind, SystemEvent::Kind::stalled);
  EXPECT_EQ(events[0].what, "writes");
  EXPECT_TRUE(events[0].whole_cluster);
  EXPECT_EQ(events[0].line, "HTTP 503");
  EXPECT_EQ(events[0].waited, 30s);
}

TEST(Recovery, OneSilentNodeIsAStallOnlyWhereEveryNodeServedBefore) {
  const auto without_n2 = [](Process node, const Event&) { return node != 1; };
  const auto events = events_after(without_n2);
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].nodes, std::vector<std::string>{"n2"});
  EXPECT_EQ(events[0].what, "reads or writes");
  EXPECT_FALSE(events[0].whole_cluster);
  EXPECT_TRUE(events_after(without_n2, {some_nodes, some_nodes}).empty());
  EXPECT_EQ(events_after([](Process, const Event&) { return false; }, {some_nodes, some_nodes}).size(), 1U);
}

TEST(Recovery, AClientThatDoesNotReconnectIsNotBlamedOnTheCluster) {
  const auto events = events_after([](Process, const Event& e) { return e.process >= 6; });
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].kind, SystemEvent::Kind::inconclusive);
}

TEST(Recovery, FollowersThatOnlyReadAreSeenBeforeTheFaults) {
  ScriptedWorld world = world_where([](Process node, const Event& e) { return node == 0 || is_a_read(e); });
  EXPECT_EQ(probe_service(recovery_of("register"), world, {.concurrency = 6}),
            (Availability{.reads = all_nodes, .writes = some_nodes}));
  EXPECT_LT(world.now(), Instant(3s));
}

TEST(Recovery, ANodeThatIsExcusedNeedNotServeButTheOthersMust) {
  const SystemEvent excused{
      .kind = SystemEvent::Kind::restart_failed, .nodes = {"n2"}, .excuse = "its files were corrupted"};
  for (const Process also_silent : {1, 2}) {
    ScriptedWorld world = world_where([&](Process node, const Event&) { return node != 1 && node != also_silent; });
    EXPECT_EQ(system_events(run_in(world, recovery_of("register"), {excused}).history).size(),
              also_silent == 1 ? 1U : 2U);
  }
}

// Every wait takes two seconds longer than was asked for.
struct StarvedWorld final : World {
  explicit StarvedWorld(ScriptedWorld scripted) : world(std::move(scripted)) {}
  [[nodiscard]] Instant now() const override { return world.now(); }
  void dispatch(const Event& invocation) override { world.dispatch(invocation); }
  std::optional<Event> next_completion(Instant until) override {
    return world.next_completion(until > now() ? until + 2s : until);
  }
  ScriptedWorld world;
};

TEST(Recovery, OnAStarvedMachineItWaitsFourTimesAsLongAndThenIsInconclusive) {
  StarvedWorld late(world_where([](Process, const Event& e) { return e.time > Instant(100s); }));
  EXPECT_TRUE(system_events(run({.recovery = recovery_of("register")}, late, {.concurrency = 3}).history).empty());
  StarvedWorld dead(world_where([](Process, const Event&) { return false; }));
  const auto events = system_events(run({.recovery = recovery_of("register")}, dead, {.concurrency = 3}).history);
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].kind, SystemEvent::Kind::inconclusive);
  EXPECT_GE(dead.now(), Instant(120s));
}

TEST(FinalReads, AreRepeatedOnOtherNodesUntilEveryWrittenKeyIsRead) {
  for (const char* name : {"register", "kv-append", "set", "append", "wr", "bank"}) {
    ScriptedWorld world = world_where([](Process node, const Event& e) { return e.time < healed_at || node == 2; });
    const RunResult ran = run_in(world, recovery_of(name, {some_nodes, some_nodes}));
    EventIndex since = 0;
    while (ran.history.time(since) < healed_at) ++since;
    const UnreadKeys unread = unread_keys(find_workload(name).value(), ran.history, since);
    EXPECT_EQ(unread.count, 0U) << name;
    EXPECT_GE(unread.written, name == std::string("bank") ? 1U : 10U) << name;
    EXPECT_EQ(unread_keys(find_workload(name).value(), ran.history, static_cast<EventIndex>(ran.history.size())).count,
              unread.written);
    EXPECT_EQ(std::ranges::count(system_events(ran.history), SystemEvent::Kind::inconclusive, &SystemEvent::kind), 0)
        << name;
  }
}

TEST(FinalReads, AKeyThatStaysUnreadThoughTheClusterServesMakesTheRunInconclusive) {
  const auto events = events_after([](Process, const Event& e) { return is_a_probe(e) || e.key != Value("r0"); });
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].kind, SystemEvent::Kind::inconclusive);
  EXPECT_TRUE(events[0].what.starts_with("1 of ")) << events[0].what;
}

// Lists from which every append of the first second is missing: on node 0, and on the others until `caught_up`.
std::vector<SystemEvent> events_of_lists(Instant caught_up, bool is_durable) {
  std::map<Value, std::vector<std::pair<Value, Instant>>> lists;
  ScriptedWorld world([&](const Event& event, Rng&) {
    std::vector<Value> steps;
    for (const Value& step : event.value.as_list()) {
      const auto parts = step.as_list();
      if (parts[0] == Value("append")) lists[parts[1]].emplace_back(parts[2], event.time);
      std::vector<Value> shown;
      for (const auto& [element, time] : lists[parts[1]]) {
        if (time > Instant(1s) || (event.process % 3 != 0 && event.time > caught_up)) shown.push_back(element);
      }
      steps.push_back(parts[0] == Value("r") ? Value::list({parts[0], parts[1], Value::list(std::move(shown))}) : step);
    }
    return Reply{.value = Value::list(std::move(steps))};
  });
  RecoveryPlan recovery = recovery_of("append");
  recovery.is_durable = is_durable;
  return system_events(run_in(world, recovery).history);
}

TEST(FinalReads, AnAppendIsLostOnlyIfNoNodeShowsItWithinSomeSeconds) {
  EXPECT_TRUE(events_of_lists(healed_at + 4s, true).empty());
  for (const bool is_durable : {true, false}) {
    const auto events = events_of_lists(never, is_durable);
    ASSERT_EQ(events.size(), 1U);
    EXPECT_EQ(events[0].kind, SystemEvent::Kind::lost_writes);
    EXPECT_EQ(events[0].excuse.empty(), is_durable);
    EXPECT_LT(events[0].time, Instant(1s));
  }
}

}  // namespace
}  // namespace faultline
