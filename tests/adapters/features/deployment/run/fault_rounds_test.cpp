#include "adapters/features/deployment/run/faults/fault_rounds.hpp"

#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include "nemesis/action.hpp"

namespace faultline::runner {
namespace {

using namespace std::chrono_literals;

// The first one leads.
std::vector<live::RunningMember> members_of(std::size_t size) {
  std::vector<live::RunningMember> members(size);
  for (std::size_t i = 0; i < size; ++i) members[i].name = "n" + std::to_string(i + 1);
  members.front().leads = true;
  return members;
}

RunConfig with_schedule(const std::vector<Decision>& decisions) {
  RunConfig config;
  config.faults.schedule = Schedule{.decisions = decisions};
  return config;
}

Fault pause_of(const NodeName& node) { return {.kind = "pause", .nodes = {node}}; }

bool is_allowed_skew(const char* parameters) {
  const Fault skew{.kind = "clock", .nodes = {"n1"}, .parameters = parse_json(parameters).value()};
  EXPECT_TRUE(action::read(skew)) << parameters;
  return check_faults_in_place(with_schedule({{1, 0s, 1s, skew}})).ok();
}

bool is_untouched(const Nodes& nodes, const Grudge& grudge, const NodeName& paused) {
  const auto is_among = [&](const NodeName& node) { return std::ranges::count(nodes, node) > 0; };
  const auto separates = [&](const auto& entry) {
    return is_among(entry.first) && std::ranges::any_of(entry.second, is_among);
  };
  return !is_among(paused) && std::ranges::none_of(grudge, separates);
}

std::size_t most_untouched_by_brute_force(const std::vector<live::RunningMember>& members, const Grudge& grudge,
                                          const NodeName& paused) {
  std::size_t most = 0;
  for (std::size_t subset = 0; subset < std::size_t{1} << members.size(); ++subset) {
    Nodes nodes;
    for (std::size_t i = 0; i < members.size(); ++i) {
      if ((subset >> i & 1U) != 0) nodes.push_back(members[i].name);
    }
    if (is_untouched(nodes, grudge, paused)) most = std::max(most, nodes.size());
  }
  return most;
}

TEST(FaultsInPlace, ARoundIsRefusedExactlyIfBruteForceFindsNoUntouchedMajority) {
  std::set<bool> outcomes;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const auto members = members_of(3 + seed % 5);
    Grudge grudge{{"n1", {"n2"}}};
    for (std::uint64_t link = 0; link < seed % 7; ++link) {
      const NodeName from = rng.pick(members).name, to = rng.pick(members).name;
      if (from != to) grudge[to].insert(from);
    }
    const NodeName paused = rng.pick(members).name;
    RunConfig config =
        with_schedule({{1, 0s, 2s, {.kind = "partition", .grudge = grudge}}, {2, 1s, 2s, pause_of(paused)}});
    const std::size_t most = most_untouched_by_brute_force(members, grudge, paused);
    const bool has_majority = 2 * most > members.size();
    EXPECT_EQ(check_all_rounds(config, members).ok(), has_majority);
    outcomes.insert(has_majority);

    const auto deployment = std::make_shared<Deployment>();
    deployment->plan.allows_quorum_loss = true;
    config.extensions.push_back(deployment);
    const Nodes untouched = plan_round(config, 0, members).value().untouched;
    EXPECT_EQ(untouched.size(), most);
    EXPECT_TRUE(is_untouched(untouched, grudge, paused));
  }
  EXPECT_EQ(outcomes.size(), 2U);
}

TEST(FaultsInPlace, ScheduledFaultsShareARoundOnlyIfTheyOverlap) {
  EXPECT_EQ(least_rounds(with_schedule({{1, 2s, 1s, pause_of("n1")}, {2, 0s, 2s, pause_of("n2")}})), 2U);
  EXPECT_EQ(least_rounds(with_schedule({{1, 2s, 1s, pause_of("n1")}, {2, 0s, 3s, pause_of("n2")}})), 1U);
}

TEST(FaultsInPlace, SampledRoundsHitOneMemberAndTheFirstOnesGiveTheLeaderEveryFault) {
  RunConfig config;
  config.faults.packages = {"partition", "clock", "pause", "packet", "kill"};
  std::set<std::string> first_kinds;
  std::set<Nodes> majorities;
  for (std::size_t number = 0; number < 100; ++number) {
    const FaultRound round = plan_round(config, number, members_of(3)).value();
    EXPECT_EQ(round.untouched.size(), 2U);
    majorities.insert(round.untouched);
    if (number >= least_rounds(config)) continue;
    EXPECT_EQ(round.untouched, (Nodes{"n2", "n3"}));
    for (const TimedFault& timed : round.faults) first_kinds.insert(timed.fault.kind);
  }
  EXPECT_EQ(first_kinds.size(), config.faults.packages.size());
  EXPECT_EQ(majorities.size(), 3U);
}

TEST(FaultsInPlace, TheDefaultSkewOnlyStepsTheWallClockBack) {
  RunConfig config;
  config.faults.packages = {"clock"};
  for (std::size_t number = 0; number < 200; ++number) {
    const Fault fault = plan_round(config, number, members_of(3)).value().faults.at(0).fault;
    const auto skew = std::get<action::Clock>(action::read(fault).value());
    EXPECT_FALSE(skew.mono);
    EXPECT_LT(skew.by, 0s);
    EXPECT_GE(skew.by, -largest_default_step);
  }
}

TEST(FaultsInPlace, AMonotonicClockMayOnlyFallBehind) {
  EXPECT_TRUE(is_allowed_skew(R"({"clock":"wall","change":"jump","by":"60s"})"));
  EXPECT_TRUE(is_allowed_skew(R"({"clock":"mono","change":"rate","rate":0.5})"));
  EXPECT_FALSE(is_allowed_skew(R"({"clock":"mono","change":"rate","rate":2})"));
  EXPECT_FALSE(is_allowed_skew(R"({"clock":"both","change":"jump","by":"1s"})"));
}

TEST(FaultsInPlace, AFaultWithoutAnEndIsRefused) {
  EXPECT_FALSE(check_faults_in_place(with_schedule({{1, 0s, std::nullopt, pause_of("n1")}})));
}

}  // namespace
}  // namespace faultline::runner
