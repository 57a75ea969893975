// How many silent replays confirm a fix.
#include <gtest/gtest.h>

#include <cmath>

#include "reproduce/recurrence.hpp"

namespace faultline::cli {
namespace {

// The chance of `runs` misses in a row, averaged over all rates by how well each explains the record.
double chance_by_integration(const Recurrence& record, std::size_t runs) {
  double missing = 0, all = 0;
  for (int step = 0; step < 4000; ++step) {
    const double rate = (step + 0.5) / 4000;
    const double weight = std::pow(rate, record.recurred) * std::pow(1 - rate, record.replays - record.recurred);
    missing += weight * std::pow(1 - rate, runs);
    all += weight;
  }
  return missing / all;
}

TEST(Recurrence, TheRunsToConfirmAreTheFewestThatChanceExplainsOnceInAHundred) {
  for (std::size_t replays = 1; replays <= 12; ++replays) {
    for (std::size_t recurred = 1; recurred <= replays; ++recurred) {
      const Recurrence record{replays, recurred};
      EXPECT_LT(chance_by_integration(record, runs_to_confirm(record)), 0.01001) << recurred << " of " << replays;
      EXPECT_GT(chance_by_integration(record, runs_to_confirm(record) - 1), 0.00999) << recurred << " of " << replays;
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
}  // namespace faultline::cli
