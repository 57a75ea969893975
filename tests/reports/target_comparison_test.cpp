// A campaign's comparison of its targets claims only what its samples show.
#include "reports/campaign/target_comparison.hpp"

#include <gtest/gtest.h>

#include <bit>

namespace faultline::reports {
namespace {

using namespace std::chrono_literals;

// Under equal targets, each way to deal the ranks to them is as likely as any other.
TEST(TargetComparison, EqualTargetsAreToldApartInAtMostOneOfTwentyCampaigns) {
  constexpr unsigned most_samples = 14;
  std::size_t all_claims = 0;
  for (unsigned samples = 2; samples <= most_samples; ++samples) {
    std::map<int, std::pair<std::size_t, std::size_t>> deals_and_claims;  // by the size of the first target
    for (unsigned deal = 1; deal + 1 < 1U << samples; ++deal) {
      std::vector<Duration> first, second;
      for (unsigned rank = 0; rank < samples; ++rank) ((deal >> rank & 1U) != 0 ? first : second).emplace_back(rank);
      auto& [deals, claims] = deals_and_claims[std::popcount(deal)];
      ++deals;
      claims += are_shorter(first, second) || are_shorter(second, first) ? 1 : 0;
    }
    for (const auto& [size, counts] : deals_and_claims) {
      EXPECT_LE(20 * counts.second, counts.first) << size << " of " << samples;
      all_claims += counts.second;
    }
  }
  EXPECT_GT(all_claims, 0U);
}

CampaignReport compared(std::vector<Duration> fast, std::vector<Duration> slow) {
  CampaignReport report;
  report.targets = {
      {.name = "a", .settings = {{"rate", "9/s"}, {"timeout", "500"}}, .runs = 2, .timings = {std::move(fast)}},
      {.name = "b", .settings = {{"rate", "9/s"}, {"timeout", "2500"}}, .runs = 2, .timings = {std::move(slow)}}};
  return report;
}

TEST(TargetComparison, ThreeFailoversEachShowNoDifferenceHoweverLargeItIs) {
  EXPECT_EQ(comparison_sentence(compared({1s, 1s, 2s}, {20s, 30s, 40s})),
            "These failovers are too few or too alike to show that one target is faster. Neither has a finding.");
}

TEST(TargetComparison, NamesTheFasterTargetAndTheOneWithAFinding) {
  CampaignReport report = compared({1s, 2s, 3s, 4s}, {5s, 6s, 7s, 8s, 9s});
  report.findings.push_back({.target = "a"});
  EXPECT_EQ(comparison_sentence(report),
            "The target a (median 2.5 s) fails over faster than b (7 s). The target a has 1 finding.");
  EXPECT_EQ(comparison_table(report).rows.front(),
            (std::vector<std::string>{"a", "–", "timeout=500", "2", "1 finding", "2.5 s (of 4), longest 4 s", "none",
                                      "none"}));
  report.targets.back().cells.emplace("register", "kill");
  EXPECT_TRUE(comparison_sentence(report).starts_with("The targets had different workloads or faults"));
}

TEST(TargetComparison, ATargetWhoseRunsAllBrokeIsNotCalledFreeOfFindings) {
  CampaignReport report = compared({}, {});
  report.targets.back().without_verdict = 2;
  EXPECT_TRUE(comparison_sentence(report).ends_with("The target b has no run with a verdict."));
}

TEST(TargetComparison, LatenciesOfSeveralRunsAddUpInTheOrderOfTheirNumbers) {
  Timings sum{.latencies = {{"900", 50}, {"1200", 48}}};
  sum.add({.latencies = {{"1200", 1}, {"30000", 1}}});
  EXPECT_EQ(sum.latency_at(50), 900us);
  EXPECT_EQ(sum.latency_at(99), 1200us);
  EXPECT_EQ(sum.latency_at(100), 30ms);
}

}  // namespace
}  // namespace faultline::reports
