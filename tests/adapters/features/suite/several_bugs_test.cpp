// A system with several bugs gets one problem for each, and each test waits for the right one.
#include "fake_suite.hpp"

namespace faultline::campaign {
namespace {

using fakes::Behaviour;
using fakes::FakeSuite;
using reports::SuiteState;

void add_lost_entry(SuiteCases& cases, const std::string& test, RuleViolation::Interruption interruption) {
  SuiteCase& one = *std::ranges::find(cases, test, &SuiteCase::test);
  const RuleViolation violation{.rule = "entries-stay", .interruption = interruption};
  one.passes = 1;  // A broken rule that does no harm lets the story go on to its end.
  one.rule_sightings.push_back({.violation = std::make_shared<const RuleViolation>(violation),
                                .incident = {.finding = signature_of(violation)},
                                .is_after_decisive_step = true});
}

std::set<std::string> problem_ids(const SuiteCases& cases) {
  std::set<std::string> ids;
  for (const reports::SuiteProblem& problem : suite_results(cases, "suite").problems) ids.insert(problem.id);
  return ids;
}

SuiteState state_of(std::string_view test, const SuiteCases& cases) {
  const reports::SuiteReport report = suite_results(cases, "suite");
  return std::ranges::find(report.tests, test, &reports::SuiteTest::name)->state();
}

TEST(SeveralBugs, AMissingSyncATornRecordAndAKillBetweenFileCallsAreThreeProblems) {
  using enum RuleViolation::Interruption;
  SuiteCases cases = enumerate_cases(choose_variants({}).value(), {});
  add_lost_entry(cases, "power-loss", power_loss);
  add_lost_entry(cases, "synced-write", power_loss);
  add_lost_entry(cases, "crash-point", restart);
  EXPECT_EQ(problem_ids(cases), (std::set<std::string>{"power-loss", "crash-point"}));
  EXPECT_EQ(state_of("synced-write", cases), SuiteState::failed);
  EXPECT_EQ(state_of("synced-truncation", cases), SuiteState::not_run);
  add_lost_entry(cases, "torn-write", restart);
  EXPECT_EQ(problem_ids(cases), (std::set<std::string>{"power-loss", "crash-point", "torn-write"}));
  add_lost_entry(cases, "restart", restart);
  EXPECT_EQ(problem_ids(cases), std::set<std::string>{"restart"});
}

TEST(SeveralBugs, ARepeatedValueIsOneProblemAlthoughOnlyOneStoryBreaksTheRule) {
  SuiteCases cases = enumerate_cases(choose_variants({}).value(), {});
  const auto case_of = [&cases](std::string_view test, std::string_view variant) -> SuiteCase& {
    return *std::ranges::find_if(cases,
                                 [&](const SuiteCase& one) { return one.test == test && one.variant == variant; });
  };
  const auto lose_write = [&case_of](std::string_view variant) {
    SuiteCase& one = case_of("replaced-write", variant);
    one.incidents.push_back({.finding = "lost", .harm = suite::Harm::wrong_data, .was_alone = true});
    one.blame = Blame::own;
  };
  const RuleViolation violation{.rule = "answer-after-commit"};
  case_of("lone-write", "same-value")
      .rule_sightings.push_back({.violation = std::make_shared<const RuleViolation>(violation),
                                 .incident = {.finding = signature_of(violation)},
                                 .is_after_decisive_step = true});
  lose_write("same-value");
  EXPECT_EQ(problem_ids(cases), std::set<std::string>{"lone-write"});
  EXPECT_EQ(state_of("replaced-write", cases), SuiteState::failed);
  lose_write("reelected");
  EXPECT_EQ(problem_ids(cases), (std::set<std::string>{"lone-write", "replaced-write"}));
}

TEST(SeveralBugs, AKillBetweenFileCallsGetsNoTickIfOneOfItsPlaysLostAnEntry) {
  SuiteCases cases = enumerate_cases(choose_variants({}).value(), {});
  for (SuiteCase& one : cases) one.passes = 1;
  EXPECT_EQ(state_of("crash-point", cases), SuiteState::passed);
  add_lost_entry(cases, "crash-point", RuleViolation::Interruption::nothing);
  std::ranges::find(cases, "crash-point", &SuiteCase::test)->rule_sightings.back().follows_restart = true;
  EXPECT_EQ(state_of("crash-point", cases), SuiteState::blocked);
}

TEST(SeveralBugs, ALogThatIsDamagedByAKillBetweenFileCallsFailsThatTestWithItsHint) {
  FakeSuite fake{
      .names = {"crash-point:compaction"}, .breaking = {"crash-point"}, .violation = {.rule = "entries-stay"}};
  EXPECT_EQ(fake.play(fakes::with(Behaviour::passes, {})), 1);
  EXPECT_EQ(state_of("crash-point", fake.cases), SuiteState::failed);
  ASSERT_EQ(fake.report.problems.size(), 1U);
  EXPECT_EQ(fake.report.problems.front().id, "crash-point");
  EXPECT_TRUE(fake.report.problems.front().has_advice_of_test);
  const std::string page = render_suite_html(fake.report);
  EXPECT_FALSE(page.contains(find_raft_rule("entries-stay")->advice)) << "the page also has the hint of the rule";
}

TEST(SeveralBugs, AFollowerThatStaysBehindInAnyStoryIsLaidToTheSnapshots) {
  FakeSuite fake{.detector = "diverged", .signature = std::string(lag_signature)};
  const auto system = [](const ComposedEpisode& episode) {
    const bool writes_much = episode.test == "partitions" || episode.variant.starts_with("backlog-80");
    if (writes_much || (episode.test == "crash-point" && episode.variant.starts_with("compaction")))
      return Behaviour::fails;
    return fakes::without(suite::Basic::snapshots)(episode);
  };
  EXPECT_EQ(fake.play(system), 1);
  EXPECT_EQ(fake.problems(), "snapshot-install");
  for (const char* test : {"figure-8", "partitions"}) {
    EXPECT_EQ(fake.test(test).state(), SuiteState::blocked) << test;
    EXPECT_EQ(fake.test(test).leading_variant().blocked_by, "snapshot-install") << test;
  }
  // Only the variants that are about a snapshot are lost.
  EXPECT_EQ(fake.test("crash-point").state(), SuiteState::passed);
  EXPECT_FALSE(fake.test("crash-point").is_complete());
}

TEST(SeveralBugs, AMajorityThatStallsWithAFollowerBehindItsSnapshotIsNoFurtherFinding) {
  FakeSuite fake{.detector = "diverged", .signature = std::string(lag_signature), .stalling = {"restart"}};
  fake.finding_id = [](const ComposedEpisode& episode) { return episode.test == "restart" ? "57a11" : "0badc0de"; };
  const auto system = [](bool has_lag) {
    return [has_lag](const ComposedEpisode& episode) {
      if (episode.test == "restart") return Behaviour::fails_early;
      return has_lag ? fakes::without(suite::Basic::snapshots)(episode) : Behaviour::passes;
    };
  };
  FakeSuite control = fake;
  EXPECT_EQ(fake.play(system(true)), 1);
  EXPECT_EQ(fake.problems(), "snapshot-install");
  EXPECT_NE(fake.test("restart").state(), SuiteState::passed);
  EXPECT_EQ(control.play(system(false)), 1);
  EXPECT_EQ(control.problems(), "finding-57a11");
}

TEST(SeveralBugs, LocalReadsFailEachTestOfReadsThatGetsAStaleOneWithOneProblem) {
  FakeSuite fake{.detector = "stale-read"};
  EXPECT_EQ(fake.play(fakes::without(suite::Basic::reads)), 1);
  EXPECT_EQ(fake.problems(), "current-reads");
  for (const char* test : {"old-leader-read", "old-replies", "lease", "clock-lease"})
    EXPECT_EQ(fake.test(test).state(), SuiteState::failed) << test;
  EXPECT_EQ(fake.test("figure-8").state(), SuiteState::passed);
}

TEST(SeveralBugs, TheTickOfOneNamedVariantDoesNotSpeakForTheOthers) {
  FakeSuite fake{.names = {"lone-write:plain", "figure-8"}};
  EXPECT_EQ(fake.play(fakes::correct), 0);
  EXPECT_TRUE(fake.prints("(lone-write:plain)"));
  EXPECT_TRUE(fake.prints("(figure-8)"));
}

}  // namespace
}  // namespace faultline::campaign
