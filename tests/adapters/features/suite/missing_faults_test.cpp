// The suite and the nights on a machine that cannot inject some faults.
#include "adapters/features/campaign/ledger/earlier.hpp"
#include "adapters/features/suite/planning/played_suite.hpp"
#include "fake_suite.hpp"

namespace faultline::campaign::fakes {
namespace {

FakeSuite played_without(const std::set<std::string>& groups, SuiteOffer offer = {}) {
  for (const std::string& group : groups) offer.group_lacks[group] = "it is <denied>; allow it";
  offer.missing_faults = groups;
  FakeSuite suite{.offer = std::move(offer)};
  suite.play(with(Behaviour::passes, {}));
  return suite;
}

// It goes through the file of a shard.
reports::SuiteReport stored_report(const SuiteCases& cases, std::optional<Baseline> baseline = {}) {
  return played_suite_from(to_json(PlayedSuite{.baseline = std::move(baseline), .cases = cases})).value().report(".");
}

TEST(MissingFaults, TheirTestsAreNotTestedAndTheSuitePasses) {
  const FakeSuite suite = played_without({"clock", "power", "crash", "disk", "membership"});
  const reports::SuiteReport report = stored_report(suite.cases);
  EXPECT_GT(4 * report.count(SuiteState::missing_fault), report.applying()) << "too many for a pass, if they counted";
  EXPECT_EQ(report.count(SuiteState::inapplicable), 0U);
  EXPECT_EQ(report.exit_code(), 0);
  EXPECT_NE(render_suite_terminal(report, {}).find("clock"), std::string::npos);
  for (const std::string& text : {render_suite_terminal(report, {}), render_suite_markdown(report),
                                  render_suite_html(report), render_suite_junit(report)}) {
    EXPECT_NE(text.find("; allow it"), std::string::npos) << text;
    EXPECT_EQ(text.find("not apply"), std::string::npos) << text;
  }
  for (const std::string& markup : {render_suite_html(report), render_suite_junit(report)})
    EXPECT_EQ(markup.find("<denied>"), std::string::npos);
}

TEST(MissingFaults, ATestThatTheSystemRulesOutStillDoesNotApply) {
  const FakeSuite suite = played_without({"clock"}, {.reads_lack = "stale reads are allowed"});
  EXPECT_EQ(suite.test("clock-lease").state(), SuiteState::inapplicable);
  EXPECT_EQ(suite.test("clock-election").state(), SuiteState::missing_fault);
}

TEST(MissingFaults, WithoutPartitionsNothingIsTestedAndThatIsNoPass) {
  const FakeSuite suite = played_without({"partition"}, {.lack = "it is denied"});
  EXPECT_EQ(suite.report.count(SuiteState::missing_fault), suite.report.tests.size());
  EXPECT_EQ(suite.report.exit_code(), 2);
}

TEST(MissingFaults, OneThatTheBaselineHadOrLostIsNoPass) {
  const SuiteCases cases = played_without({"clock"}).cases;
  const auto baseline_from = [](const SuiteCases& earlier) {
    return Baseline{.marks = marks_from_value(stored_report(earlier).marks)};
  };
  EXPECT_EQ(stored_report(cases, baseline_from(cases)).exit_code(), 0);
  const reports::SuiteReport lost = stored_report(cases, baseline_from(played_without({}).cases));
  EXPECT_EQ(lost.exit_code(), 2);
  EXPECT_EQ(lost.why_undecided(), "this machine cannot inject faults that the baseline had: clock");
  Baseline after_loss = baseline_from(cases);
  after_loss.faults = {"clock"};
  EXPECT_EQ(stored_report(cases, after_loss).exit_code(), 2);
}

TEST(MissingFaults, AResumedHuntPlaysTheirTestsOnceTheMachineHasThem) {
  const SuiteCases resumed =
      resume_cases(enumerate_cases(choose_variants({}).value(), {}), played_without({"clock"}).cases);
  for (const SuiteCase& one : resumed) EXPECT_EQ(one.lack + one.missing_fault, "") << one.name();
}

TEST(MissingFaults, ANightLosesOnlyWhatTheSameCellHad) {
  const TestGoal injected{.area = TestGoal::Area::fault, .name = "clock", .attempts = 1, .count = 1};
  const TestGoal missing{.area = TestGoal::Area::fault, .name = "clock", .reason = "denied", .is_missing_fault = true};
  const auto stored_faults = [](const std::vector<CampaignGoals>& tested) {
    CampaignReport night;
    night.tested = tested;
    return baseline_of({past_from(to_json(past_of(night))).value()}).faults;
  };
  std::vector<CampaignGoals> earlier{{"a", {injected}}, {"b", {missing}}};
  for (int night = 0; night < 2; ++night) {
    std::vector<CampaignGoals> tonight{{"a", {missing}}, {"b", {missing}}};
    require_lost_faults(tonight, stored_faults(earlier));
    EXPECT_TRUE(tonight[0].goals[0].makes_unknown());
    EXPECT_FALSE(tonight[1].goals[0].makes_unknown());
    earlier = tonight;
  }
}

TEST(MissingFaults, AShardThatInjectedTheFaultMakesUpForOneThatCouldNot) {
  const TestGoal injected{.area = TestGoal::Area::fault, .name = "clock", .attempts = 1, .count = 1};
  const TestGoal missing{.area = TestGoal::Area::fault, .name = "clock", .reason = "denied", .is_missing_fault = true};
  for (const auto& [first, second] : {std::pair(injected, missing), std::pair(missing, injected)}) {
    std::vector<TestGoal> sum{first};
    add_goal(sum, second);
    EXPECT_TRUE(sum[0].is_met());
    EXPECT_FALSE(sum[0].is_missing_fault);
  }
}

}  // namespace
}  // namespace faultline::campaign::fakes
