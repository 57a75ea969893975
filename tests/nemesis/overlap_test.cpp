// A schedule keeps its times while faults take time, and checks the replicas before anything can cure them.
#include <faultline/formats.hpp>
#include <faultline/schedule.hpp>

#include <gtest/gtest.h>

#include "nemesis/load.hpp"
#include "scripted_port.hpp"
#include "tests/support/generators.hpp"

namespace faultline::overlap {
namespace {

const Nodes cluster{"n1", "n2", "n3"};

// An operation of the nemesis takes 1 ms unless `slow` names it. A client writes every 10 ms.
struct Overlapping {
  Overlapping(const std::string& decisions, const std::map<std::string, Duration>& slow, bool overlaps = true) {
    const auto json = parse_json(R"({"version":1,"seed":1,"decisions":[)" + decisions + "]}");
    const Schedule schedule = schedule_from_value(json.value(), cluster).value();
    NemesisProcess process{Rng(1)};
    const ScriptedWorld::Script usual = script_of(process, port);
    ScriptedWorld world([&](const Event& event, Rng& rng) {
      auto reply = usual(event, rng);
      reply->latency = slow.contains(event.f) ? slow.at(event.f) : 1ms;
      return reply;
    });
    const Generator clients = under_load_faults(on_clients(delay(10ms, repeat(Invocation{"write", 1, {}}))));
    const Generator faults = replay_with_checks(schedule, {}, cluster).value();
    RunResult result = run({.main = any({clients, faults})}, world,
                           {.concurrency = 1, .time_limit = 20s, .overlaps_faults = overlaps});
    EXPECT_FALSE(result.failure);
    history = std::move(result.history);
  }
  [[nodiscard]] std::vector<Duration> invoked(std::string_view f) const {
    std::vector<Duration> times;
    for (EventIndex i = 0; i < history.size(); ++i) {
      if (history.type(i) == EventType::invoke && history.event(i).f == f)
        times.push_back(history.time(i).time_since_epoch());
    }
    return times;
  }
  [[nodiscard]] std::ptrdiff_t writes_between(Duration from, Duration to) const {
    return std::ranges::count_if(invoked("write"), [&](Duration time) { return time > from && time < to; });
  }

  ScriptedPort port;
  History history;
};

using Times = std::vector<Duration>;

constexpr const char* pause_in_action = R"(
    {"id":1,"at":"1s","for":"100ms","fault":{"kind":"action","nodes":["n1"],"parameters":{"name":"backup"}}},
    {"id":2,"at":"1500ms","for":"1s","fault":{"kind":"pause","nodes":["n1"]}})";

TEST(Overlap, AFaultBeginsAndEndsOnTimeInsideASlowAction) {
  const Overlapping performed(pause_in_action, {{"start-action", 3s}});
  EXPECT_EQ(performed.invoked("start-pause"), Times{1500ms});
  EXPECT_EQ(performed.invoked("stop-pause"), Times{2500ms});
  EXPECT_EQ(performed.invoked("stop-action"), Times{4s});
}

TEST(Overlap, TheRecordedScheduleGivesEachFaultItsOwnTime) {
  const Schedule recorded = schedule_from_history(Overlapping(pause_in_action, {{"start-action", 3s}}).history, 1);
  ASSERT_EQ(recorded.decisions.size(), 2U);
  for (const Decision& decision : recorded.decisions)
    EXPECT_EQ(std::get<Duration>(decision.when), decision.fault.kind == "pause" ? 1500ms : 1000ms);
}

TEST(Overlap, AFaultThatHadToWaitKeepsItsDuration) {
  const Overlapping performed(pause_in_action, {{"start-action", 3s}}, /*overlaps=*/false);
  EXPECT_EQ(performed.invoked("start-pause"), Times{4001ms});
  EXPECT_EQ(performed.invoked("stop-pause"), Times{5001ms});
}

TEST(Overlap, AFaultEndsBeforeTheNextBeginsAtTheSameTime) {
  const Overlapping performed(R"({"id":1,"at":"2s","for":"1s","fault":{"kind":"kill","nodes":["n2"]}},
                                 {"id":2,"at":"1s","for":"1s","fault":{"kind":"kill","nodes":["n1"]}})",
                              {});
  EXPECT_EQ(performed.port.calls,
            (std::vector<std::string>{"apply kill n1", "heal kill n1", "apply kill n2", "heal kill n2"}));
}

constexpr const char* silent_episode = R"(
    {"id":1,"at":"1s","for":"1s","fault":{"kind":"kill","nodes":["n1"]}},
    {"id":2,"at":"1500ms","for":"600ms","fault":{"kind":"load","parameters":{"pattern":"silence","target":"all"}}},
    {"id":3,"on":{"recovery":"20s"},"for":"1s","fault":{"kind":"pause","nodes":["n2"]}})";

TEST(ReplicaCheck, ASilenceAndTheNextEpisodeWaitForIt) {
  const Overlapping performed(silent_episode, {{"stop-kill", 500ms}, {await_replicas_f, 4s}});
  EXPECT_EQ(performed.invoked(await_replicas_f), Times{2500ms});
  EXPECT_EQ(performed.invoked("stop-load"), Times{6500ms});
  EXPECT_EQ(performed.writes_between(1501ms, 6500ms), 0);
  ASSERT_EQ(performed.invoked("start-pause").size(), 1U);
  EXPECT_GT(performed.invoked("start-pause")[0], 6500ms);
  EXPECT_LT(performed.invoked("start-pause")[0], 6520ms);
}

TEST(ReplicaCheck, ASilenceAlsoWaitsForAFaultThatIsSlowToBegin) {
  const Overlapping performed(silent_episode, {{"start-kill", 2s}});
  ASSERT_EQ(performed.invoked(await_replicas_f).size(), 1U);
  EXPECT_GT(performed.invoked("stop-load").at(0), performed.invoked(await_replicas_f).at(0));
}

TEST(ReplicaCheck, ACrashPointStaysArmedThroughItOnlyIfAsked) {
  const auto ends_at = [](const std::string& stays) {
    const std::string point =
        R"({"id":1,"at":"1s","for":"1s","fault":{"kind":"crash_point","nodes":["n1"],"parameters":{"until_caught_up":)";
    return Overlapping(point + stays + "}}}", {{await_replicas_f, 4s}}).invoked("stop-crash_point");
  };
  EXPECT_EQ(ends_at("true"), Times{6s});
  EXPECT_EQ(ends_at("false"), Times{2s});
}

TEST(ReplicaCheck, ItIsNotMadeWhileAFaultIsInForce) {
  const Overlapping performed(R"(
    {"id":1,"at":"1s","for":"10s","fault":{"kind":"kill","nodes":["n1"]}},
    {"id":2,"at":"2s","for":"1s","fault":{"kind":"load","parameters":{"pattern":"trickle","every":"250ms","target":"all"}}})",
                              {});
  EXPECT_EQ(performed.invoked(await_replicas_f), Times{});
  EXPECT_EQ(performed.invoked("stop-load"), Times{3s});
  EXPECT_EQ(performed.writes_between(2010ms, 2990ms), 3);
  EXPECT_GE(performed.writes_between(3010ms, 4010ms), 99);
}

TEST(PacketDirection, NamesTheLinksIntoOrOutOfTheVictim) {
  Rng rng(1);
  for (const auto& [direction, links] :
       {std::pair("in", R"([["n1","n2"],["n3","n2"]])"), {"out", R"([["n2","n1"],["n2","n3"]])"}}) {
    const Fault asked{.kind = "packet",
                      .parameters = Value::map({{"target", "primaries"}, {"delay", "1ms"}, {"direction", direction}})};
    EXPECT_EQ(to_json(resolve(asked, cluster, {"n2"}, rng).value().parameters.get("links")), links);
  }
}

}  // namespace
}  // namespace faultline::overlap
