// The twin of the live verdict: the real player, run loop, watch, checker and exit rule against a FakeCluster.
#include <faultline/checker.hpp>

#include <gtest/gtest.h>

#include <set>

#include "adapters/run/record/run_properties.hpp"
#include "adapters/run/run_plan.hpp"
#include "fake_run.hpp"
#include "nemesis/episode_records.hpp"
#include "reports/outcome.hpp"
#include "tests/support/cases.hpp"
#include "tests/support/stored_verdict.hpp"
#include "workloads/run.hpp"

namespace faultline::runner {
namespace {

using namespace std::chrono_literals;
using Flaw = FakeStore::Flaw;

struct FakeRun {
  int exit_code = 0;
  bool has_broken_promise = false, has_played_all = false;
  std::string text;
};

FakeStore sample_store(std::uint64_t seed, Flaw flaw) {
  Rng rng = Rng(seed).fork("store").fork(static_cast<std::uint64_t>(flaw));
  return {.style = static_cast<FakeStore::Style>(seed % 3),
          .has_role = rng.chance(0.8),
          .has_term = rng.chance(0.7),
          .has_position = rng.chance(0.8),
          .hangs = rng.chance(0.3),
          .election = rng.chance(0.7) ? 300ms : 1200ms,
          .flaw = flaw,
          .flaw_at = 1ms * rng.between(300, 3000),
          .is_flaw_for_good = rng.chance(0.6)};
}

std::vector<ComposedEpisode> sample_three_episodes(Rng& rng) {
  const auto pick = [&](const std::vector<std::string>& words) { return rng.pick(words); };
  std::vector<ComposedEpisode> episodes;
  while (episodes.size() < 3) {
    std::string parts = "disruption=" + pick({"kill", "pause", "partition"});
    parts += ",disruption-on=" + pick({"leader", "leader", "follower"});
    parts += ",length=" + pick({"election", "changes", "changes", "short"});
    parts += pick({"", "", ",condition=failing-writes", ",sequel=leader-restart", ",restart=kill,restart-on=all"});
    parts += ",load=" + pick({"steady", "trickle", "silence"});
    if (const auto episode = parse_episode(parts)) episodes.push_back(episode.value());
  }
  return episodes;
}

// Episodes, fault groups at intervals, or a failed write and then the loss of the leader at fixed times.
FaultConfig sample_fake_faults(std::uint64_t seed) {
  Rng rng = Rng(seed).fork("faults");
  FaultConfig faults{.packages = {"kill", "pause"}};
  const Fault failed_write{.kind = "io_error", .nodes = {"n1"}}, kill{.kind = "kill", .nodes = {"n2"}};
  switch (seed % 4) {
    case 0: faults.intervals = {{"kill", 2s}, {"pause", 2s}}; break;
    case 1:
      faults.schedule = {.decisions = {{1, Duration(100ms), 100ms, failed_write}, {2, Duration(11s), {}, kill}}};
      break;
    default: faults.schedule = {.seed = seed, .episodes = sample_three_episodes(rng)};
  }
  return faults;
}

FakeRun run_fake(std::uint64_t seed, const FakeStore& store) {
  const live::TargetRow row{};
  RunConfig config{.faults = sample_fake_faults(seed),
                   .workload = find_workload("register").value(),
                   .seed = seed,
                   .concurrency = 6,
                   .keys = 2,
                   .rate = 40};
  config.time_limit = config.faults.has_episodes() ? 120s : 14s;
  config.system.row = &row;
  config.system.recovery_limit = FakeCluster::recovery_limit;
  config.system.failover_limit = FakeCluster::failover_limit;
  FakeCluster cluster(store);
  const History history = record_run(config, store, cluster);
  CheckOptions options;
  options.explain = false;
  ReportInput input{.history = &history, .verdict = check(history, config.workload.model, options).value()};
  input.observed = node_findings(history);
  input.properties = run_properties(config, history, {});
  const auto episodes = composed::episode_records(history);
  return {.exit_code = exit_code(input),
          .has_broken_promise = cluster.has_broken_promise(),
          .has_played_all = !config.faults.has_episodes() || (episodes.size() == 3 && episodes.back().ended != no_time),
          .text = "seed " + std::to_string(seed) + "\n" + render_terminal(input, {})};
}

TEST(LiveVerdict, AStoreWithoutAFlawPassesInEveryStyleAndPlaysAllItsEpisodes) {
  for (std::uint64_t seed = 0; seed < scaled(240U); ++seed) {
    const FakeRun ran = run_fake(seed, sample_store(seed, Flaw::absent));
    EXPECT_EQ(ran.exit_code, 0) << ran.text;
    EXPECT_TRUE(ran.has_played_all) << ran.text;
  }
}

void expect_no_wrong_pass(Flaw flaw, std::uint64_t seeds) {
  std::uint64_t broken = 0, found = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const FakeRun ran = run_fake(seed, sample_store(seed, flaw));
    EXPECT_TRUE(ran.exit_code != 0 || (ran.has_played_all && !ran.has_broken_promise)) << ran.text;
    broken += ran.has_broken_promise ? 1 : 0;
    found += ran.has_broken_promise && ran.exit_code == 1 ? 1 : 0;
  }
  EXPECT_GE(6 * broken, seeds) << "the flaw hardly ever mattered";
  EXPECT_GE(4 * found, 3 * broken) << "too many were only undecided";
}

TEST(LiveVerdict, AStoreThatElectsNoLeaderNeverPasses) { expect_no_wrong_pass(Flaw::no_leader, scaled(240U)); }
TEST(LiveVerdict, AStoreWhoseNodeStaysBehindNeverPasses) { expect_no_wrong_pass(Flaw::stays_behind, scaled(120U)); }
TEST(LiveVerdict, AStoreThatRefusesSomeKeysNeverPasses) { expect_no_wrong_pass(Flaw::refuses_keys, scaled(120U)); }
TEST(LiveVerdict, AStoreThatForgetsAWriteNeverPasses) { expect_no_wrong_pass(Flaw::forgets, scaled(120U)); }
TEST(LiveVerdict, AStoreThatServesNothingNeverPasses) { expect_no_wrong_pass(Flaw::serves_nothing, scaled(120U)); }

TEST(LiveVerdict, AnAuditThatFailsWithoutABrokenPromiseIsUndecided) {
  for (const std::uint64_t seed_of_episodes : {2U, 3U, 6U}) {
    const FakeRun ran = run_fake(seed_of_episodes, {.flaw = Flaw::no_status, .flaw_at = 1s});
    EXPECT_EQ(ran.exit_code, 2) << ran.text;
    EXPECT_NE(ran.text.find("waited in vain for every node"), std::string::npos) << ran.text;
  }
}

// The row in verdict.json of a run that writes 1 to the keys 0 and 1, and then gets these results from them.
Property durability_after(const std::vector<int>& results) {
  History history;
  const auto perform = [&](const char* f, int key, int value) {
    for (const EventType type : {EventType::invoke, EventType::ok})
      EXPECT_TRUE(history.append({.type = type, .process = 0, .f = f, .key = key, .value = value}).ok());
  };
  for (const int key : {0, 1}) perform("write", key, 1);
  for (int key = 0; const int result : results) perform("read", key++, result);
  const live::TargetRow row{};
  const RunConfig config{.system = {.row = &row}, .workload = find_workload("register").value()};
  ReportInput input{.history = &history, .verdict = check(history, config.workload.model, {}).value()};
  input.properties = run_properties(config, history, {});
  const std::vector<Property> list = read_properties(render_verdict_json(input));
  return *std::ranges::find(list, "durability", &Property::id);
}

TEST(Durability, HoldsOnlyIfEveryKeyWasReadBackAndAHuntCountsOnlySuchRuns) {
  EXPECT_EQ(durability_after({1, 1}).state(), Property::State::held);
  EXPECT_EQ(durability_after({1}).state(), Property::State::not_tested);
  EXPECT_EQ(durability_after({1}).lack, "1 of 2 written keys were not read at the end");
  std::vector<Property> sum;
  for (const Property& run : {durability_after({1, 1}), durability_after({1}), durability_after({1, 7})})
    add_property(sum, run);
  EXPECT_EQ(sum.front().count, 2U);
  EXPECT_EQ(sum.front().attempts, 2U);
}

TEST(RunPlan, EachNodeGetsWritesHoweverFewTheWorkers) {
  for (const Worker workers : {3, 4, 5, 10}) {
    RunConfig config;
    config.workload = find_workload("register").value();
    config.concurrency = static_cast<std::size_t>(workers);
    FakeCluster cluster(FakeStore{});
    Plan plan;
    plan.main = on_clients(plan_workload(config, 3).value().clients);
    const History history = run(plan, cluster, {.concurrency = workers, .time_limit = 1s}).history;
    std::set<Process> written_nodes;
    for (EventIndex i = 0; i < history.size(); ++i) {
      if (const Event event = history.event(i); event.f == "write") written_nodes.insert(event.process % workers % 3);
    }
    EXPECT_EQ(written_nodes.size(), 3U) << workers;
  }
}

}  // namespace
}  // namespace faultline::runner
