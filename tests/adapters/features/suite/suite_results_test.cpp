// The reasons and totals that a suite derives from its cases.
#include "adapters/features/suite/planning/suite_results.hpp"

#include <gtest/gtest.h>

#include "adapters/features/suite/planning/enumeration.hpp"
#include "adapters/features/suite/planning/stored_cases.hpp"
#include "fake_suite.hpp"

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

TEST(SuiteReasons, TheOneIncidentThatVersion04StoredIsRead) {
  const Value stored = Value::map({{"test", "lease"}, {"finding", "8be3a8fb"}, {"known", true}, {"foreign", true}});
  const SuiteCase one = cases_from_value(Value::list({stored})).at(0);
  EXPECT_EQ(one.blame, Blame::foreign);
  EXPECT_EQ(one.incidents.at(0).finding, "8be3a8fb");
  EXPECT_TRUE(one.incidents.at(0).is_known);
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

// These variants of late-snapshot behave so, and all others pass.
fakes::System with_variants(fakes::Behaviour behaviour, const std::string& prefix) {
  return [=](const ComposedEpisode& episode) {
    const bool is_one = episode.test == "late-snapshot" && episode.variant.starts_with(prefix);
    return is_one ? behaviour : fakes::Behaviour::passes;
  };
}

TEST(SuiteSituations, ATestThatMissesOneOfAMajorVariantHasNoTickAndNamesIt) {
  fakes::FakeSuite suite;
  EXPECT_EQ(suite.play(with_variants(fakes::Behaviour::misses, "matching")), 0);
  EXPECT_EQ(suite.test("late-snapshot").state(), SuiteState::not_reached);
  EXPECT_TRUE(suite.prints("not tested: late-snapshot (it missed the situation snapshot-matches: A snapshot"));
  fakes::FakeSuite named{.names = {"late-snapshot"}};
  EXPECT_EQ(named.play(with_variants(fakes::Behaviour::misses, "matching")), 2);
}

TEST(SuiteSituations, OneThatIsImpossibleOrMinorOrMetByAnotherVariantCostsNoTick) {
  using enum fakes::Behaviour;
  for (const auto& system : {with_variants(does_not_apply, "matching"), with_variants(misses, "reply+reelected"),
                             with_variants(misses, "matching+")}) {
    fakes::FakeSuite suite;
    EXPECT_EQ(suite.play(system), 0);
    EXPECT_EQ(suite.test("late-snapshot").state(), SuiteState::passed);
  }
}

TEST(SuiteSituations, MissedOnesAloneNeverLeaveASuiteUndecided) {
  reports::SuiteReport report;
  report.tests.emplace_back().variants = {
      {"plain", SuiteState::passed},
      {.name = "late", .state = SuiteState::not_reached, .situation = raft_situations.data()}};
  EXPECT_EQ(report.count(SuiteState::passed), 0U);
  EXPECT_EQ(report.why_undecided(), "");
}

TEST(SuiteThresholds, AVariantThatAvoidsTheActionIsPlayedWithAndWithoutOne) {
  const auto actions = [](const SuiteOffer& offer) {
    std::map<std::string, std::string> by_variant;
    for (const SuiteCase& one : enumerate_cases(choose_variants({}).value(), offer)) {
      if (one.lack.empty()) by_variant[one.test + ":" + one.variant] = one.compaction;
    }
    return by_variant;
  };
  const auto with_action = actions({.compaction = "snapshot"}), without = actions({.compaction_lack = "no action"});
  EXPECT_EQ(with_action.at("overtaken-snapshot:plain"), "snapshot");
  EXPECT_EQ(with_action.at("overtaken-snapshot:threshold"), "");
  EXPECT_TRUE(without.contains("overtaken-snapshot:threshold")) << "--failed must find a variant that --test has named";
  EXPECT_TRUE(without.contains("late-snapshot:matching"));
  EXPECT_FALSE(without.contains("shorter-log:compact"));
}

}  // namespace
}  // namespace faultline::campaign
