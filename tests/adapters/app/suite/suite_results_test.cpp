// The reasons and totals that a suite derives from its cases.
#include "adapters/app/campaign/suite/suite_results.hpp"

#include <gtest/gtest.h>

#include "adapters/app/campaign/suite/enumeration.hpp"
#include "adapters/app/campaign/suite/stored_cases.hpp"

namespace faultline::campaign {
namespace {

using reports::SuiteState;

TEST(SuiteReasons, ThoseThatVersion06StoredAsSentencesAreRead) {
  const Value stored = Value::map(
      {{"test", "lease"}, {"dropped", "the budget ran out"}, {"lack", "reads depend on the clock: a deposed"}});
  const SuiteCase one = cases_from_value(Value::list({stored})).at(0);
  EXPECT_EQ(one.why_dropped, reports::DropReason::out_of_budget);
  EXPECT_TRUE(one.has_lease);
}

TEST(SuiteReasons, ATestThatDoesNotApplyGivesTheReasonThatHoldsForAllItsVariants) {
  SuiteCases cases = enumerate_cases(choose_variants({"retried-write"}).value(), {});
  for (SuiteCase& one : cases) one.lack = one.needs.compaction ? "no action" : "no forwarding";
  EXPECT_EQ(suite_results(cases, "").tests.at(0).note(), "does not apply: no forwarding");
}

TEST(SuiteTotals, ABlockedTestCountsInEachOfThem) {
  reports::SuiteReport report;
  for (const SuiteState state :
       {SuiteState::passed, SuiteState::blocked, SuiteState::not_run, SuiteState::inapplicable})
    report.tests.emplace_back().variants = {{"plain", state}};
  EXPECT_EQ(report.passed_text(), "1 of 3 tests passed");
  EXPECT_EQ(report.why_undecided(), "only 1 of 3 tests have a result, and a pass needs 2");
}

}  // namespace
}  // namespace faultline::campaign
