// How many silent replays confirm a fix.
#include <faultline/rng.hpp>

#include <gtest/gtest.h>

#include <cmath>
#include <map>

#include "adapters/features/campaign/triage/rules/recurrence.hpp"

namespace faultline::triage {
namespace {

TEST(Recurrence, TheRunsToConfirmFollowFromALowerBoundOfTheRate) {
  // The bound has a closed form where all replays recurred, and where one did.
  const auto runs_at = [](double rate) {
    return static_cast<std::size_t>(std::ceil(std::log(0.005) / std::log(1 - rate)));
  };
  for (const std::size_t replays : {1U, 2U, 3U, 8U, 30U, 1000U}) {
    const double root = 1 / static_cast<double>(replays);
    EXPECT_EQ(runs_to_confirm({replays, replays}), runs_at(std::pow(0.05, root)));
    EXPECT_EQ(runs_to_confirm({replays, 1}), runs_at(1 - std::pow(0.95, root)));
  }
}

// The rate is measured as shrinking does it: the first run was chosen because it recurred, and the time may run out.
TEST(Recurrence, ABugThatIsStillThereIsCalledGoneInAtMostTwoOfAHundredCases) {
  constexpr int cases = 20'000;
  Rng rng(1);
  for (const double rate : {0.05, 0.1, 0.2, 0.5, 0.9}) {
    for (const auto& [recurrences, most_runs] : {RateGoal{3, 1}, {3, 2}, {3, 3}, rough_rate, {6, 8}, refined_rate}) {
      std::map<std::pair<std::size_t, std::size_t>, int> records;
      for (int n = 0; n < cases; ++n) {
        Recurrence record{1, 1};
        while (record.recurred < recurrences && record.replays < most_runs) record.add(rng.chance(rate));
        ++records[{record.replays, record.recurred}];
      }
      double gone = 0;
      for (const auto& [record, count] : records)
        gone += count * std::pow(1 - rate, runs_to_confirm({record.first, record.second}));
      EXPECT_LT(gone / cases, 0.02) << rate << " in " << most_runs;
    }
  }
}

TEST(Recurrence, MissesCountOnlyOnceTheFindingIsSeenAgain) {
  Recurrence rate{.replays = 3, .recurred = 3};
  rate.add_later(false);
  rate.add_later(false);
  EXPECT_EQ(rate.replays, 3U);
  rate.add_later(true);
  EXPECT_EQ(std::tie(rate.replays, rate.recurred, rate.pending), std::tuple(6U, 4U, 0U));
}

}  // namespace
}  // namespace faultline::triage
