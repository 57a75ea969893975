#include "adapters/campaign/hunt/failure_rates.hpp"

#include <gtest/gtest.h>

namespace faultline::campaign {
namespace {

using Families = std::vector<std::string>;

// Half of the runs have a kill, and independently of that, half have a partition.
template <typename Fails>
FailureRates rates_of(int runs, Fails fails) {
  FailureRates rates;
  for (int run = 0; run < runs; ++run) {
    std::set<std::string> families{"load"};
    if (run % 2 == 0) families.insert("kill");
    if (run % 4 < 2) families.insert("partition");
    rates.add_run(families, fails(run));
  }
  return rates;
}

TEST(FailureRates, TheFamilyWithWhichRunsFailIsNamedAndThoseBesideItAreNot) {
  const auto has_kill = [](int run) { return run % 2 == 0; };
  EXPECT_EQ(rates_of(20, has_kill).frequent_causes(), Families{"kill"});
  EXPECT_EQ(rates_of(8, has_kill).frequent_causes(), Families{});
}

TEST(FailureRates, AFindingThatIsRareOrComesWithAnyFaultHasNoFrequentCause) {
  EXPECT_EQ(rates_of(200, [](int run) { return run % 20 == 0; }).frequent_causes(), Families{});
  EXPECT_EQ(rates_of(200, [](int run) { return run % 3 > 0; }).frequent_causes(), Families{});
}

}  // namespace
}  // namespace faultline::campaign
