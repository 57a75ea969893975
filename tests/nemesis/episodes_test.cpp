#include <faultline/formats.hpp>
#include <faultline/swarm.hpp>

#include <gtest/gtest.h>

#include <set>

#include "nemesis/episodes.hpp"
#include "scripted_port.hpp"
#include "tests/support/generators.hpp"

namespace faultline {
namespace {

const Nodes all_three{"n1", "n2", "n3"};

Schedule schedule_of(const std::string& decisions) {
  auto read =
      schedule_from_value(parse_json(R"({"version":1,"seed":1,"decisions":[)" + decisions + "]}").value(), all_three);
  EXPECT_TRUE(read.ok()) << read.error().to_string();
  return read.value();
}

// The nemesis takes 100 ms for each step. A client writes every 10 ms, and fails within [from, to).
struct Performed {
  explicit Performed(const Schedule& schedule, Duration from = {}, Duration to = {}, const char* f = "write") {
    NemesisProcess process{Rng(1)};
    const ScriptedWorld::Script usual = script_of(process, port);
    ScriptedWorld world([&](const Event& event, Rng& rng) {
      auto reply = usual(event, rng);
      if (event.process >= 0 && event.time >= Instant(from) && event.time < Instant(to)) reply->type = EventType::fail;
      return reply;
    });
    const Generator clients = on_clients(delay(10ms, repeat(Invocation{f, 1, {}})));
    history = run({.main = any({clients, replay(schedule, {}, all_three).value()})}, world,
                  {.concurrency = 1, .time_limit = 30s})
                  .history;
    std::erase(port.calls, "primaries");
  }
  [[nodiscard]] Duration start_of(std::int64_t decision) const {
    for (const EventIndex note : history.notes()) {
      if (history.extra(note).get("decision") == Value(decision)) return history.time(note).time_since_epoch();
    }
    return Duration::max();
  }
  ScriptedPort port;
  History history;
};

constexpr const char* two_paced = R"(
    {"id":1,"at":"1s","for":"1s","fault":{"kind":"kill","nodes":["n1"]}},
    {"id":2,"on":{"recovery":"5s","after":"200ms"},"for":"1s","fault":{"kind":"pause","nodes":["n2"]}})";

TEST(Pacing, TheNextFaultWaitsForAWriteAfterTheLastHasEnded) {
  EXPECT_EQ(Performed(schedule_of(two_paced)).start_of(2), 2305ms);
  EXPECT_EQ(Performed(schedule_of(two_paced), 1s, 4s).start_of(2), 4205ms);
}

TEST(Pacing, ItDoesNotWaitForEverNorTakeAReadForRecovery) {
  EXPECT_EQ(Performed(schedule_of(two_paced), 1s, 30s).start_of(2), 7300ms);
  EXPECT_EQ(Performed(schedule_of(two_paced), {}, {}, "read").start_of(2), 7300ms);
}

constexpr const char* behind_a_partition = R"(
    {"id":1,"on":{"recovery":"1s"},"for":"3s","fault":{"kind":"partition","parameters":{"shape":"primaries"}}},
    {"id":2,"on":{"start":1,"victims":"others","after":"1s"},"for":"1s","fault":{"kind":"kill"}},
    {"id":3,"on":{"heal":1,"victims":"same"},"for":"1s","fault":{"kind":"pause"}})";

TEST(Victims, AreRelativeToTheNodesThatTheEarlierFaultHit) {
  EXPECT_EQ(Performed(schedule_of(behind_a_partition)).port.calls,
            (std::vector<std::string>{"apply partition n1<n2 n2<n1n3 n3<n2", "apply kill n1 n3", "heal kill n1 n3",
                                      "heal partition n1<n2 n2<n1n3 n3<n2", "apply pause n2", "heal pause n2"}));
}

TEST(Victims, AReplayFollowsAnotherLeader) {
  const Schedule recorded = schedule_to_repeat(Performed(schedule_of(behind_a_partition)).history, 1);
  ScriptedPort port;
  port.leading = {"n3"};
  NemesisProcess process{Rng(1)};
  ScriptedWorld world(script_of(process, port));
  (void)run({.main = replay(recorded, {}, all_three).value()}, world, {.concurrency = 1});
  EXPECT_EQ(std::ranges::count(port.calls, "apply kill n1 n2"), 1);
  EXPECT_EQ(std::ranges::count(port.calls, "apply pause n3"), 1);
}

TEST(Victims, AFollowerIsNeverTheLeader) {
  std::set<NodeName> hit;
  Rng rng(1);
  const Fault fault{.kind = "kill", .nodes = {}, .grudge = {}, .parameters = Value::map({{"target", "follower"}})};
  for (int i = 0; i < 50; ++i) hit.insert(resolve(fault, all_three, {"n2"}, rng).value().nodes.at(0));
  EXPECT_EQ(hit, (std::set<NodeName>{"n1", "n3"}));
}

EpisodeOptions hunting(std::uint64_t seed) {
  const auto groups = find_preset("hunt").value()->packages;
  EpisodeOptions options{.seed = seed, .duration = 20s, .nodes = all_three, .groups = {groups.begin(), groups.end()}};
  options.drawing.actions = {{"snapshot", "any"}, {"promote", "n2", true}};
  return options;
}

TEST(Episodes, EverySeedGivesAValidScheduleThatIsPerformedToTheEndOfTheRun) {
  std::set<std::string> kinds;
  std::size_t nested = 0, faults = 0;
  constexpr std::size_t seeds = 60;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const Schedule schedule = sample_episodes(hunting(seed)).value();
    ASSERT_EQ(schedule, sample_episodes(hunting(seed)).value());
    const auto again = schedule_from_value(to_value(schedule), all_three);
    ASSERT_TRUE(again.ok()) << seed << ": " << again.error().to_string();
    ASSERT_EQ(again.value(), schedule);
    const Performed performed(schedule);
    Duration last{};
    for (const EventIndex note : performed.history.notes()) {
      EXPECT_TRUE(performed.history.event(note).error().is_null())
          << seed << ": " << line_of(performed.history.event(note));
      last = performed.history.time(note).time_since_epoch();
    }
    EXPECT_GT(last, 15s) << seed;
    for (const Decision& decision : schedule.decisions) {
      kinds.insert(decision.fault.kind);
      nested += std::holds_alternative<HealTrigger>(std::get<EventTrigger>(decision.when).what) ? 1 : 0;
    }
    faults += schedule.decisions.size();
  }
  EXPECT_GT(faults, 15 * seeds);
  EXPECT_GT(nested, faults / 5);
  EXPECT_GE(kinds.size(), 10U);
}

TEST(Episodes, OnlyTheGivenGroupsAreUsedAndAPinnedTargetHoldsForEveryFault) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    EpisodeOptions options = hunting(seed);
    options.groups = {"kill", "pause"};
    options.weights["kill"]["target"] = only_choice(*find_package("kill").value(), "target", "all");
    const Schedule schedule = sample_episodes(options).value();
    for (const Decision& decision : schedule.decisions) {
      if (decision.fault.kind == "pause") continue;
      ASSERT_EQ(decision.fault.kind, "kill");
      ASSERT_EQ(decision.fault.parameters.get("target"), Value("all"));
      ASSERT_TRUE(to_value(std::get<EventTrigger>(decision.when)).get("victims").is_null());
    }
  }
}

TEST(Episodes, ADelicateActionIsNeverInterruptedNorCombinedWithAnotherFault) {
  std::size_t seen = 0;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    const std::vector<Decision> decisions = sample_episodes(hunting(seed)).value().decisions;
    const auto is_paced = [&](std::size_t i) {
      return i == decisions.size() ||
             std::holds_alternative<RecoveryTrigger>(std::get<EventTrigger>(decisions[i].when).what);
    };
    for (std::size_t i = 0; i < decisions.size(); ++i) {
      if (decisions[i].fault.parameters.get("name") != Value("promote")) continue;
      ++seen;
      ASSERT_TRUE(is_paced(i) && is_paced(i + 1) && decisions[i].fault.parameters.get("interrupt").is_null()) << seed;
    }
  }
  EXPECT_GT(seen, 20U);
}

TEST(Aim, EachNodeGetsDecisionsThatWaitForItsOwnLandmark) {
  const Aim aim =
      aim_from_value(parse_json(R"({"on":{"log":"snap"},"fault":"power","victim":"another"})").value()).value();
  const Schedule aimed = with_aim({}, aim, hunting(1));
  ASSERT_TRUE(schedule_from_value(to_value(aimed), all_three).ok());
  std::set<NodeName> watched;
  for (const Decision& decision : aimed.decisions) {
    const auto& log = std::get<LogTrigger>(std::get<EventTrigger>(decision.when).what);
    watched.insert(log.node);
    EXPECT_GE(decision.id, first_aimed_decision);
    EXPECT_NE(decision.fault.nodes.at(0), log.node);
    EXPECT_EQ(decision.fault.parameters.get("disk"), Value("lose_unsynced"));
  }
  EXPECT_EQ(watched.size(), 3U);
}

TEST(Aim, ASlowDiskIsAValidSchedule) {
  const Aim aim = aim_from_value(parse_json(R"({"on":{"log":"snap"},"fault":"slow-disk"})").value()).value();
  const auto schedule = schedule_from_value(to_value(with_aim({}, aim, hunting(1))), all_three);
  ASSERT_TRUE(schedule.ok());
  EXPECT_EQ(schedule.value().decisions.at(0).fault.kind, "slow_disk");
}

TEST(Aim, WhatIsMalformedIsRefused) {
  for (const char* text : {R"({"on":"snap"})", R"({"on":{"heal":1}})", R"({"on":{"log":"a"},"fault":"kil"})",
                           R"({"on":{"log":"a"},"times":0})", R"({"on":{"log":"a"},"delay":5})", R"({"log":"a"})"})
    EXPECT_FALSE(aim_from_value(parse_json(text).value()).ok()) << text;
}

TEST(FirstFault, FollowsAPinnedTargetOrShape) {
  for (const auto& [group, question, word] :
       {std::tuple("power", "target", "all"), {"partition", "shape", "bridge"}, {"rolling", "target", "one"}}) {
    const Package& package = *find_package(group).value();
    const Weights pinned{{question, only_choice(package, question, word)}};
    Rng rng(1);
    EXPECT_EQ(package.draw({.first = true, .files = {}, .drift = {}, .taste = &pinned}, rng).parameters.get(question),
              Value(word));
  }
}

}  // namespace
}  // namespace faultline
