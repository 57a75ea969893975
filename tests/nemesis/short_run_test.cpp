// A run that is short sees every kind of fault it was asked for; one that is long enough is what it would be anyway.
#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include <set>

#include "nemesis/effects.hpp"
#include "nemesis/short_run.hpp"
#include "scripted_port.hpp"
#include "tests/workloads/golden.hpp"

namespace faultline {
namespace {

const std::vector<std::string> four{"partition", "kill", "pause", "membership"};

History history_of(const Nemesis& nemesis, Duration time_limit) {
  ScriptedPort port;
  NemesisProcess process(Rng(1).fork("process"));
  ScriptedWorld world(script_of(process, port));
  RunResult result = run({.main = on_nemesis(nemesis.faults), .heal = nemesis.heal}, world,
                         {.concurrency = 1, .time_limit = time_limit});
  EXPECT_FALSE(result.failure);
  return std::move(result.history);
}

TEST(ShortRun, EachKindComesHoweverShortTheRun) {
  for (const Duration length : {Duration(3s), Duration(5s), Duration(10s), Duration(20s)}) {
    for (std::uint64_t seed = 0; seed < 50; ++seed) {
      const History history = history_of(make_nemesis(four, {.seed = seed}, length).value(), length);
      EXPECT_EQ(never_came(history, four), std::vector<std::string>())
          << "seed " << seed << ", " << length.count() / 1'000'000 << " ms";
    }
  }
}

// The faults that a run asked for, as JSON.
std::vector<std::string> starts_in(const History& history) {
  std::vector<std::string> starts;
  for (const EventIndex note : history.notes()) {
    const Event event = history.event(note);
    if (event.type == EventType::invoke && event.f.starts_with("start-")) starts.push_back(to_json(event.value));
  }
  return starts;
}

const std::vector<std::string> clock_and_partition{"clock", "partition"};

TEST(ShortRun, ACutOffLeaderIsSkewedBeforeTheFaultsOfTheSeed) {
  const ClockSkewOptions skew{.size = {}, .slows_leader = true, .steps_leader = true};
  const std::vector<std::string> opening{
      R"({"kind":"clock","parameters":{"change":"rate","clock":"mono","rate":0.2,"target":"primaries"}})",
      R"({"kind":"partition","parameters":{"shape":"primaries"}})",
      R"({"kind":"clock","parameters":{"by":"-3600s","change":"jump","clock":"wall","target":"primaries"}})"};
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const History history = history_of(make_nemesis(clock_and_partition, {.seed = seed}, 30s, skew).value(), 30s);
    const std::vector<std::string> starts = starts_in(history);
    ASSERT_GE(starts.size(), opening.size() + 2);
    std::vector<std::string> expected = opening;
    for (const std::string& own : starts_in(history_of(make_nemesis(clock_and_partition, {.seed = seed}).value(), 60s)))
      expected.push_back(own);
    expected.resize(starts.size());
    EXPECT_EQ(starts, expected) << "seed " << seed;
    EXPECT_EQ(history.event(history.notes()[2 * opening.size()]).f, "stop-clock") << "all three are in force at once";
  }
}

TEST(ShortRun, EveryJumpOfAClockHasTheGivenSize) {
  const ClockSkewOptions skew{.size = 7s, .slows_leader = false, .steps_leader = true};
  std::set<std::string> sizes;
  for (const std::string& start :
       starts_in(history_of(make_nemesis(clock_and_partition, {.seed = 1}, 600s, skew).value(), 600s))) {
    const Value by = parse_json(start).value().get("parameters").get("by");
    if (by.is_string()) sizes.emplace(by.as_text());
  }
  EXPECT_EQ(sizes, (std::set<std::string>{"-7s", "7s"}));
}

TEST(ShortRun, WithoutItsLengthMostKindsOfFiveSecondsNeverCome) {
  const History history = history_of(make_nemesis(four, {.seed = 3}).value(), 5s);
  EXPECT_GE(never_came(history, four).size(), 2U);
}

TEST(ShortRun, ALongRunIsTheSameWithAndWithoutItsLength) {
  const std::vector<std::string> two{"partition", "kill"};
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const History plain = history_of(make_nemesis(two, {.seed = seed}).value(), 30s);
    const History told = history_of(make_nemesis(two, {.seed = seed}, 30s).value(), 30s);
    ASSERT_EQ(plain.size(), told.size()) << "seed " << seed;
    for (EventIndex i = 0; i < plain.size(); ++i) EXPECT_EQ(plain.time(i), told.time(i));
  }
}

}  // namespace
}  // namespace faultline
