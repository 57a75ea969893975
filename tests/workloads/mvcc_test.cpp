#include <gtest/gtest.h>

#include <set>

#include <faultline/workload.hpp>

#include "scripted_world.hpp"

namespace faultline {
namespace {

MvccSettings sampled_settings(const MvccChoices& choices) { return sample_mvcc_settings(choices).value(); }

TEST(MvccSettings, SeedsDrawEachOneDifferentlyAndAPinChangesOnlyThoseInItsWay) {
  std::map<std::string, std::set<std::string>> values;
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    std::vector<std::string> pins = pins_of(sampled_settings({.seed = seed}));
    for (const std::string& pin : pins) values[pin.substr(0, pin.find('='))].insert(pin);
    EXPECT_EQ(pins_of(sampled_settings({.seed = seed + 1, .pinned = pins})), pins);
    *std::ranges::find_if(pins, [](const std::string& pin) { return pin.starts_with("watches="); }) = "watches=7";
    pins.front() = "kubernetes=off";  // Its traffic has a number of watches of its own.
    EXPECT_EQ(pins_of(sampled_settings({.seed = seed, .pinned = {"watches=2", "watches=7"}})), pins);
  }
  for (const auto& [name, seen] : values) EXPECT_TRUE(seen.size() > 1 || name == "compact-at-deletes") << name;
}

TEST(MvccSettings, NoSampledOneKeepsAPinFromItsEffect) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const MvccSettings settings =
        sampled_settings({.seed = seed, .pinned = {"leases=on", "physical=on", "create-after-progress=on"}});
    EXPECT_TRUE(!settings.kubernetes && settings.compaction > 0s && settings.progress) << seed;
  }
}

TEST(MvccSettings, FaultsAreSizedByTheElectionTimeoutOfTheServer) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const MvccSettings settings = sampled_settings({.seed = seed, .election_timeout = 2500ms});
    EXPECT_EQ(settings.election_timeout, 2500ms);
    EXPECT_GE(settings.fault_interval, 2500ms);
    const std::vector<std::string> pins = pins_of(settings);
    EXPECT_EQ(pins_of(sampled_settings({.seed = seed, .pinned = pins, .election_timeout = 2500ms})), pins);
  }
}

TEST(MvccSettings, ASharedClusterIsNeverCompactedDefragmentedOrSentAnOldRangeInAWrite) {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    const MvccSettings settings = sampled_settings({.seed = seed, .is_shared = true});
    EXPECT_FALSE(settings.compaction > 0s || settings.defragmentation > 0s || settings.old_ranges_in_writes) << seed;
    EXPECT_TRUE(settings.others_write && settings.others_compact);
  }
}

bool is_heavy(const MvccSettings& settings) {
  return settings.watches == 40 && settings.stalls && settings.compaction == 100ms && settings.batch_limit == 1 &&
         settings.snapshot_count == 10 && settings.catch_up_entries == 10;
}

TEST(MvccSettings, AFifthOfTheSeedsMayBeHeavyAndTheOthersKeepTheirSettings) {
  int changed = 0;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    const MvccSettings settings = sampled_settings({.seed = seed, .may_be_heavy = true});
    if (pins_of(settings) == pins_of(sampled_settings({.seed = seed}))) continue;
    ++changed;
    EXPECT_TRUE(is_heavy(settings)) << seed;
  }
  EXPECT_NEAR(changed, 100, 30);
}

TEST(MvccSettings, AHeavySeedYieldsToPinsAvoidancesAndASharedCluster) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const MvccSettings own = sampled_settings(
        {.seed = seed, .pinned = {"watches=2"}, .avoided = {"watch-missed-event"}, .may_be_heavy = true});
    EXPECT_TRUE(own.watches == 2 && !own.stalls) << seed;
    const MvccSettings shared = sampled_settings({.seed = seed, .is_shared = true, .may_be_heavy = true});
    EXPECT_TRUE(shared.watches <= 8 && !shared.stalls && shared.compaction == 0s) << seed;
  }
}

// Requests succeed at revision 5, but for puts and transactions before `serves_from`. Watches receive nothing.
RunResult run_mvcc(const std::vector<std::string>& pins, Generator faults, Instant serves_from = {}) {
  ScriptedWorld world([&](const Event& event, Rng&) {
    if (event.process == nemesis_process) return Reply{.latency = 500ms, .type = EventType::info};
    const bool is_refused = event.time < serves_from && (event.f == "put" || event.f == "transaction");
    return Reply{.type = is_refused ? EventType::fail : EventType::ok, .value = Value::map({{"revision", 5}})};
  });
  const Workload workload = make_workload("mvcc", {.rate = 200, .mvcc = sampled_settings({.pinned = pins})}).value();
  return run({.main = with_nemesis_in_view(workload.clients, std::move(faults), true), .final = workload.final_reads},
             world, {.concurrency = 12, .time_limit = 4s});
}

std::vector<Instant> invocations_of(const History& history, std::string_view f) {
  std::vector<Instant> times;
  for (EventIndex e = 0; e < history.size(); ++e) {
    if (history.type(e) == EventType::invoke && history.event(e).f == f) times.push_back(history.time(e));
  }
  return times;
}

TEST(MvccWorkload, ALullStopsWritesDuringAnAction) {
  for (const bool lull : {false, true}) {
    const RunResult result = run_mvcc({"kubernetes=off", lull ? "lull=on" : "lull=off"},
                                      sequence({sleep(1s), Invocation{"start-action", {}, {}}}));
    const auto is_during = [](Instant time) { return time > Instant(1s) && time < Instant(1500ms); };
    EXPECT_EQ(std::ranges::none_of(invocations_of(result.history, "put"), is_during), lull);
  }
}

TEST(MvccWorkload, TheNextFaultWaitsUntilAWriteSucceeds) {
  const RunResult result = run_mvcc({}, operations({{"stop-kill", {}, {}}, {"start-kill", {}, {}}}), Instant(2s));
  const std::vector<Instant> kills = invocations_of(result.history, "start-kill");
  ASSERT_EQ(kills.size(), 1U);
  EXPECT_GT(kills.front(), Instant(2s));
  EXPECT_LT(kills.front(), Instant(2500ms));
}

TEST(MvccWorkload, AWatchThatNeverGetsTheLastWriteIsDeclaredDue) {
  const History history = run_mvcc({}, {}).history;
  std::set<Process> due;
  for (EventIndex e = 0; e < history.size(); ++e) {
    if (history.value(e).get("due").get("revision") == Value(5)) due.insert(history.process(e));
  }
  EXPECT_TRUE(due.contains(0) && due.contains(1) && due.contains(2));
}

}  // namespace
}  // namespace faultline
