// The suite's plan and verdict, on a system whose behaviour in each test is given.
#include "adapters/features/suite/planning/suite_planner.hpp"

#include <fmt/format.h>

#include <gtest/gtest.h>

#include <faultline/formats.hpp>
#include <faultline/rng.hpp>
#include <functional>

#include "adapters/features/suite/planning/enumeration.hpp"
#include "adapters/features/suite/planning/stored_cases.hpp"
#include "adapters/features/suite/planning/suite_results.hpp"
#include "fake_suite.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "reports/campaign/screen.hpp"

namespace faultline::campaign {
namespace {

using namespace fakes;

TEST(SuiteRules, ABrokenRuleFailsItsOwnTestAndNotTheOneThatWasPlaying) {
  FakeSuite suite{.names = {"late-vote", "minority", "lost-at-commit"}, .breaking = {"late-vote"}};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.problems(), "lost-at-commit");
  EXPECT_EQ(suite.others(), 1U);
  EXPECT_TRUE(suite.prints_if_verbose("seen during late-vote:"));
}

TEST(SuiteRules, ARuleThatIsBrokenInOneSpecialWayFailsThatTest) {
  FakeSuite suite{.names = {"minority", "lost-at-commit"}, .breaking = {"minority"}};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.problems(), "minority");
}

TEST(SuiteRules, ATestKeepsItsCrossIfAnotherVariantBreaksTheRuleBeforeItsDecisiveStep) {
  SuiteCases cases = enumerate_cases(choose_variants({"old-acknowledgement"}).value(), {});
  const auto violation = std::make_shared<const RuleViolation>(RuleViolation{.rule = "commit-majority"});
  cases.at(0).rule_sightings = {{violation, {.finding = "ab1e"}, /*is_after_decisive_step=*/true}};
  cases.at(1).rule_sightings = {{violation, {.finding = "ab1e"}, /*is_after_decisive_step=*/false}};
  EXPECT_EQ(broken_rules_in(cases).at(0).test, "old-acknowledgement");
  cases.at(0).rule_sightings.clear();
  EXPECT_EQ(broken_rules_in(cases).at(0).test, "lost-at-commit");
}

TEST(SuiteRules, ARuleThatIsBrokenOnlyAfterARestartIsAFindingOfNoTest) {
  for (const std::string rule : {"append-matches", "one-entry"}) {
    FakeSuite suite{
        .names = {"stale-tail", "chain-of-leaders"}, .violation = {rule}, .breaks_rule_after_restart = true};
    EXPECT_EQ(suite.play(correct), 1);
    EXPECT_EQ(suite.problems(), "finding-ab1e");
    EXPECT_EQ(suite.report.count(SuiteState::failed), 0U);
    EXPECT_EQ(suite.test("chain-of-leaders").state(), SuiteState::passed);
    EXPECT_EQ(suite_results(cases_from_value(cases_to_value(suite.cases)), "").problems.at(0).id, "finding-ab1e");
  }
}

TEST(SuiteRules, ATestThatBreaksItsRuleAfterARestartIsPlayedAgainAndThenFails) {
  FakeSuite suite{.names = {"lost-at-commit:plain:kill"}, .breaks_rule_after_restart = true};
  const System breaks_it_when_played_again = [&suite](const ComposedEpisode& episode) {
    if (episode.restart == ComposedEpisode::Restart::absent) suite.breaking = {"lost-at-commit"};
    return Behaviour::passes;
  };
  EXPECT_EQ(suite.play(breaks_it_when_played_again), 1);
  EXPECT_EQ(suite.problems(), "lost-at-commit");
  EXPECT_TRUE(suite.cases.front().rule_sightings.front().follows_restart);
  EXPECT_FALSE(suite.cases.front().rule_sightings.back().follows_restart);
}

TEST(SuiteRules, ANodeThatLedWithoutAnElectionFailsNoTestOfVotes) {
  FakeSuite suite{.names = {"two-candidates:plain", "late-vote:running"},
                  .breaking = {"two-candidates"},
                  .violation = {.rule = "one-vote", .circumstance = "no-election"}};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.problems(), "finding-ab1e");
}

TEST(Suite, HarmThatAFinalRestartLeftForTheNextPlayGivesNoCross) {
  FakeSuite suite{.names = {"lost-at-commit:plain:kill"}, .after_restart = Behaviour::fails};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.problems(), "finding-0badc0de");
}

TEST(SuiteRules, ARuleWhoseTestIsNotPlayedIsAProblemUnderItsOwnTitle) {
  FakeSuite suite{.names = {"late-vote"}, .breaking = {"late-vote"}};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.others(), 0U);
  EXPECT_TRUE(suite.prints("1 ✗ A leader committed an entry without a majority\n"));
  EXPECT_TRUE(suite.prints("The rule: Only acknowledged entries count"));
  EXPECT_EQ(suite_results(cases_from_value(cases_to_value(suite.cases)), "").problems.at(0).finding, "ab1e");
}

TEST(SuiteRules, APowerLossBetweenTheMessagesPointsToTheStorage) {
  FakeSuite suite{.names = {"older-log", "power-loss"},
                  .breaking = {"older-log"},
                  .violation = {"up-to-date-vote", RuleViolation::Interruption::power_loss}};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.problems(), "power-loss");
}

TEST(SuiteRules, AMissingEntryFailsTheTestOfALateMessageOnlyIfNoOtherShowsIt) {
  using enum RuleViolation::Interruption;
  for (const auto& [late, general, rule, interruption] :
       {std::tuple("late-append", "shorter-log", "up-to-date-vote", nothing),
        std::tuple("late-snapshot", "restart", "up-to-date-vote", restart),
        std::tuple("late-snapshot", "restart", "entries-stay", restart)}) {
    for (const std::string also : {late, general}) {
      FakeSuite suite{.names = {general, late}, .breaking = {late, also}, .violation = {rule, interruption}};
      EXPECT_EQ(suite.play(correct), 1);
      EXPECT_EQ(suite.problems(), also);
    }
  }
}

TEST(SuiteRules, AnEntryThatIsLostOnlyAfterTwoChangesFailsTheirTest) {
  FakeSuite suite{.names = {"two-changes"}, .breaking = {"two-changes"}, .violation = {.rule = "entries-stay"}};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.problems(), "two-changes");
}

TEST(SuiteRules, LogsThatDifferWithoutAFaultBlockTheOtherTests) {
  FakeSuite suite{.names = {"concurrent-writes", "figure-8"},
                  .breaking = {"concurrent-writes"},
                  .violation = {.rule = "one-entry", .did_damage = true}};
  EXPECT_EQ(suite.play(correct), 1);
  EXPECT_EQ(suite.problems(), "concurrent-writes");
  EXPECT_EQ(suite.test("figure-8").state(), SuiteState::blocked);
}

TEST(SuiteRules, AWriteThatIsAppliedTwiceBelongsToTheTestOfRetriesIfThatFails) {
  for (const std::string failing : {"retried-write", "stale-tail"}) {
    FakeSuite suite{.names = {"stale-tail", "retried-write"}, .detector = "double-apply"};
    EXPECT_EQ(suite.play(with(Behaviour::fails, {"stale-tail", failing})), 1);
    EXPECT_EQ(suite.problems(), failing);
  }
}

TEST(SuiteRules, AGuessWithoutHarmOnlyWithholdsTheTick) {
  FakeSuite suite{.names = {"late-vote", "lost-at-commit"},
                  .breaking = {"late-vote"},
                  .violation = {.rule = "commit-majority", .is_guess = true}};
  EXPECT_EQ(suite.play(correct), 2);
  EXPECT_EQ(suite.problems(), "");
  EXPECT_EQ(suite.test("lost-at-commit").state(), SuiteState::not_reached);
}
const SuiteOffer with_parameters{
    .parameters = {{"batch", {"64", "8", "2"}}, {"mode", {"a", "a", "b", "c"}}, {"timeout", {"1s", "1s", "200ms"}}}};

TEST(Suite, AFindingThatFailedNoTestComesWithItsCommand) {
  FakeSuite fake{with_parameters};
  fake.play(correct);
  fake.report.findings.emplace_back().repeat = {"replay", "7"};
  fake.report.folder = "runs";
  EXPECT_TRUE(fake.prints("faultline replay runs/7"));
}

TEST(Suite, ACorrectSystemPlaysEachCaseOnceAndMemberChangesLast) {
  FakeSuite fake{with_parameters};
  EXPECT_EQ(fake.play(correct), 0);
  EXPECT_EQ(fake.others(), 0U);
  for (const SuiteCase& one : fake.cases) EXPECT_EQ(one.passes, 1U) << one.name();
  EXPECT_LT(4 * fake.batches.size(), fake.cases.size());
  for (const SuiteBatch& batch : fake.batches) {
    EXPECT_TRUE(
        std::ranges::is_sorted(batch.cases, {}, [&](std::size_t n) { return fake.cases[n].changes_members(); }));
    for (const std::size_t n : batch.cases) {
      EXPECT_TRUE(std::ranges::includes(batch.options, fake.cases[n].settings));
      EXPECT_EQ(batch.options.at("nodes"), std::to_string(fake.cases[n].needs.nodes));
      EXPECT_TRUE(!fake.cases[n].needs.learner || n == batch.cases.back());
      EXPECT_TRUE(!fake.cases[n].skews_clocks() || n == batch.cases.back());
    }
    EXPECT_TRUE(schedule_from_value(to_value(batch.schedule), {}).ok());
  }
  EXPECT_EQ(fake.batches.front().schedule.election_time, 0ms);
  EXPECT_EQ(fake.batches.back().schedule.election_time, 250ms);
}

TEST(Suite, TheSmallestNumbersComeFirstAndEachValueOfASwitchHasItsTurn) {
  std::vector<std::string> settings;
  for (const SuiteCase& one : enumerate_cases({{.test = "t", .variant = "v"}}, with_parameters)) {
    settings.emplace_back();
    for (const auto& [name, value] : one.settings) settings.back() += value + " ";
  }
  EXPECT_EQ(settings, (std::vector<std::string>{"2 a 200ms ", "64 b 200ms ", "2 c 200ms "}));
}

TEST(Suite, OnlyTheTestsOfReadsTakeFurtherReadPaths) {
  std::set<std::string> with_leases;
  for (const SuiteCase& one : enumerate_cases(choose_variants({}).value(), {.read_paths = {"index", "lease"}})) {
    if (one.settings.at("reads") == "lease") with_leases.insert(one.test);
  }
  EXPECT_TRUE(with_leases.contains("lease"));
  EXPECT_FALSE(with_leases.contains("figure-8"));
}

TEST(Suite, AFailureIsLaidToItsOwnTestEvenIfItShowsLater) {
  for (const Behaviour behaviour :
       {Behaviour::fails, Behaviour::fails_unnoticed, Behaviour::fails_at_end, Behaviour::fails_next}) {
    FakeSuite fake{with_parameters};
    EXPECT_EQ(fake.play(with(behaviour, {"figure-8"})), 1);
    EXPECT_EQ(fake.others(), 1U);
    EXPECT_EQ(fake.problems(), "figure-8");
    EXPECT_TRUE(fake.prints_if_verbose("It did not come without the step that tests the rule."));
    EXPECT_TRUE(fake.prints("suite --test figure-8:"));
    const Options& settings = std::ranges::find(fake.cases, Blame::own, &SuiteCase::blame)->settings;
    EXPECT_TRUE(fake.prints(" --set batch=" + settings.at("parameters.batch") +
                            " --set mode=" + settings.at("parameters.mode") + " --set timeout=200ms\n"));
    EXPECT_EQ(fake.test("figure-8").variants.back().state, SuiteState::not_run);
    EXPECT_EQ(fake.test("figure-8").variants.back().detail, "its test had already failed");
  }
}

void expect_unexplained(const FakeSuite& fake, const std::string& reason) {
  EXPECT_EQ(fake.report.exit_code(), 1);
  EXPECT_EQ(fake.report.count(SuiteState::failed), 0U);
  EXPECT_EQ(fake.report.problems.size(), 1U);
  EXPECT_TRUE(fake.prints("No test explains it"));
  EXPECT_TRUE(fake.prints(reason));
  EXPECT_FALSE(fake.prints("Look at"));
  EXPECT_NE(render_suite_junit(fake.report).find("<failure "), std::string::npos);
}

TEST(Suite, HarmThatDoesNotRecurFailsTheSuiteAndGivesItsTestNoMark) {
  FakeSuite fake;
  int played = 0;
  fake.play(
      [&](const auto& one) { return one.test == "figure-8" && ++played == 1 ? Behaviour::fails : Behaviour::passes; });
  expect_unexplained(fake, "did not recur");
  EXPECT_EQ(fake.test("figure-8").state(), SuiteState::blocked);
}

TEST(Suite, HarmThatStrikesAnyStoryNowAndThenGivesNoCross) {
  FakeSuite fake;
  int played = 0;
  fake.play([&](const auto& one) {
    return one.test == "power-loss" && played++ % 8 == 0 ? Behaviour::fails : Behaviour::passes;
  });
  expect_unexplained(fake, "did not recur");
}

TEST(Suite, OnlyTheSameFindingIsARecurrence) {
  int findings = 0;
  FakeSuite fake{.finding_id = [&](const auto&) { return std::to_string(++findings); }};
  fake.play(with(Behaviour::fails, {"lost-at-commit"}));
  expect_unexplained(fake, "did not recur");
}

TEST(Suite, HarmThatAlsoComesWithoutTheDecisiveStepGivesNoCross) {
  FakeSuite fake;
  fake.play([](const auto& one) { return one.test == "figure-8" ? Behaviour::fails : Behaviour::passes; });
  expect_unexplained(fake, "without the step that tests the rule");
  EXPECT_EQ(fake.test("figure-8").state(), SuiteState::blocked);
}

TEST(Suite, HarmBeforeTheDecisiveStepGivesNoCross) {
  FakeSuite early;
  early.play(with(Behaviour::fails_early, {"figure-8"}));
  expect_unexplained(early, "not after the step that tests the rule");
}

TEST(Suite, HarmOfAnotherKindFailsATestOnlyIfThatReproducesItAloneAndItsControlDoesNot) {
  FakeSuite always{.detector = "crashed"}, once = always, also_in_control = always;
  always.play(with(Behaviour::fails, {"two-candidates"}));
  EXPECT_EQ(always.problems(), "two-candidates");
  EXPECT_EQ(always.test("two-candidates").state(), SuiteState::failed);
  EXPECT_TRUE(always.prints("1 ✗ A node crashed\n"));
  int played = 0;
  once.play([&](const auto& one) {
    return one.test == "two-candidates" && ++played == 1 ? Behaviour::fails : Behaviour::passes;
  });
  expect_unexplained(once, "not what that rule prevents");
  also_in_control.play(
      [](const auto& one) { return one.test == "two-candidates" ? Behaviour::fails : Behaviour::passes; });
  expect_unexplained(also_in_control, "without the step that tests the rule");
}

TEST(Suite, HarmOfAnotherKindIsOneProblemAndBelongsToATestWhoseRulePreventsIt) {
  FakeSuite neither{.detector = "stalled"}, one_fits = neither;
  neither.play(with(Behaviour::fails, {"two-candidates", "figure-8"}));
  EXPECT_EQ(neither.problems(), "two-candidates");
  one_fits.play(with(Behaviour::fails, {"two-candidates", "absent-heir"}));
  EXPECT_EQ(one_fits.problems(), "absent-heir");
  EXPECT_EQ(one_fits.test("two-candidates").state(), SuiteState::blocked);
}

TEST(Suite, ATestThatReproducesItsFindingAloneFailsAlsoIfItsControlCannotBePlayed) {
  FakeSuite fake;
  fake.play([](const ComposedEpisode& one) {
    if (one.test != "figure-8") return Behaviour::passes;
    return is_control(one) ? Behaviour::misses : Behaviour::fails;
  });
  EXPECT_EQ(fake.problems(), "figure-8");
  EXPECT_FALSE(fake.prints_if_verbose("It did not come without the step"));
}

TEST(SuiteRules, ARuleWithoutATestFailsTheFirstTestThatBreaksItAloneAndNotInItsControl) {
  FakeSuite own{.blames_harm_on_rule = true}, also_in_control = own;
  own.violation.rule = also_in_control.violation.rule = info_of(RaftRule::term_stays).id;
  EXPECT_EQ(own.play(with(Behaviour::fails, {"lost-at-commit", "late-forward"})), 1);
  EXPECT_EQ(own.problems(), "lost-at-commit");
  EXPECT_EQ(own.test("lost-at-commit").state(), SuiteState::failed);
  EXPECT_EQ(own.test("late-forward").state(), SuiteState::blocked);
  also_in_control.play(
      [](const auto& one) { return one.test == "lost-at-commit" ? Behaviour::fails : Behaviour::passes; });
  EXPECT_EQ(also_in_control.problems(), "finding-ab1e");
}

TEST(Suite, HarmAtAFinalRestartFailsNoRule) {
  FakeSuite fake;
  fake.play([](const auto& one) {
    return one.restart == ComposedEpisode::Restart::kill ? Behaviour::fails_at_restart : Behaviour::passes;
  });
  expect_unexplained(fake, "when all nodes were killed after");
  EXPECT_EQ(fake.others(), 1U);
  EXPECT_EQ(fake.test("restart").state(), SuiteState::blocked);
}

TEST(Suite, AMajorityThatWasStuckInAnotherTestLeavesProgressWithoutATick) {
  FakeSuite fake{.detector = "no-failover"};
  fake.play([](const auto& one) { return one.test == "torn-write" ? Behaviour::fails : Behaviour::passes; });
  expect_unexplained(fake, "in torn-write");
  EXPECT_EQ(fake.test("any-majority").state(), SuiteState::blocked);
}

TEST(Suite, TwoRulesWithTheSameHarmAreTwoProblemsUnlessItIsOneCrash) {
  FakeSuite data, crash{.detector = "crashed"};
  for (FakeSuite* fake : {&data, &crash}) fake->play(with(Behaviour::fails, {"figure-8", "late-append"}));
  EXPECT_EQ(data.problems(), "figure-8 late-append");
  EXPECT_EQ(crash.problems(), "figure-8");
}

TEST(Suite, AFundamentalFailureTakesTheSameHarmFromLaterTests) {
  FakeSuite fake;
  fake.play(with(Behaviour::fails, {"shorter-log", "figure-8", "partitions"}));
  EXPECT_EQ(fake.problems(), "shorter-log");
  EXPECT_EQ(fake.report.tests_blocked_by(fake.report.problems.at(0)),
            (std::vector<std::string>{"partitions", "figure-8"}));
}

TEST(Suite, AFailedBasicIsOneProblemAndATestWaitsOnlyIfItHasMetIt) {
  for (const auto& [basic, own, special_case] : {std::tuple(suite::Basic::reads, "current-reads", "old-leader-read"),
                                                 std::tuple(suite::Basic::power_loss, "power-loss", "synced-write")}) {
    for (const bool is_known : {false, true}) {
      FakeSuite fake{.is_finding_known = is_known};
      EXPECT_EQ(fake.play(without(basic)), is_known ? 0 : 1);
      EXPECT_EQ(fake.problems(), own);
      EXPECT_EQ(fake.test(special_case).state(), is_known ? SuiteState::known : SuiteState::failed);
      EXPECT_TRUE(fake.test("figure-8").is_complete());
      const std::vector<std::string> waiting = fake.report.tests_blocked_by(fake.report.problems.at(0));
      EXPECT_FALSE(waiting.empty());
      for (const std::string& test : waiting) {
        EXPECT_EQ(fake.test(test).note(), std::string("not tested: it waits for the fix of ") + own);
        const auto has_met_it = [&](const SuiteCase& one) { return one.test == test && !one.incidents.empty(); };
        EXPECT_TRUE(std::ranges::any_of(fake.cases, has_met_it)) << test;
      }
    }
  }
}

TEST(Suite, AFollowerThatStaysBehindFailsTheTestOfSnapshotsAlthoughItsControlWouldToo) {
  FakeSuite fake{.detector = "diverged", .signature = std::string(lag_signature)};
  EXPECT_EQ(fake.play(without(suite::Basic::snapshots)), 1);
  EXPECT_EQ(fake.problems(), "snapshot-install");
  EXPECT_EQ(fake.test("shorter-log").state(), SuiteState::passed);
}

TEST(Suite, AVariantThatSeemsToBreakTheRuleCostsItsTestTheTick) {
  FakeSuite fake;
  const auto is_repeated = [](const ComposedEpisode& one) {
    return one.test == "lone-write" && one.variant == "same-value";
  };
  EXPECT_EQ(fake.play([&](const auto& one) { return is_repeated(one) ? Behaviour::seems_broken : Behaviour::passes; }),
            2);
  EXPECT_EQ(fake.test("lone-write").note(), "not tested: no harm showed");
}

TEST(Suite, AFindingWhoseControlTheBudgetLeftOutNamesItsTest) {
  SuiteCases cases = enumerate_cases(choose_variants({"forgotten-vote:plain"}).value(), {});
  cases.front().incidents = {{.finding = "0badc0de", .harm = suite::Harm::two_leaders}};
  cases.front().blame = Blame::suspected;
  EXPECT_TRUE(
      suite_results(cases, "suite").problems.at(0).why_unexplained.starts_with("Found by forgotten-vote:plain"));
}

TEST(Suite, ANewProblemComesBeforeAKnownOneWhichCannotHideIt) {
  FakeSuite fake{.finding_id = [](const auto& one) { return one.test; }, .known_ids = {"shorter-log"}};
  EXPECT_EQ(fake.play(with(Behaviour::fails, {"shorter-log", "figure-8"})), 1);
  EXPECT_EQ(fake.problems(), "figure-8 shorter-log");
  EXPECT_TRUE(fake.prints("1 ✗ Copying entries of an old term to a majority led to wrong data\n"));
  EXPECT_TRUE(fake.prints("2 – Known: The replicas differ (shorter-log:plain)\n\n✗ 1 new finding and 1 known; "));
  EXPECT_FALSE(fake.prints("--test shorter-log"));
  EXPECT_TRUE(fake.prints_if_verbose("--test shorter-log"));
}

TEST(Suite, WhateverFailsItEndsAndMarksNoTestWrongly) {
  for (std::uint64_t seed = 0; seed < 6; ++seed) {
    Rng rng(seed);
    std::set<std::string> broken;
    for (int n = 0; n < 4; ++n) broken.emplace(rng.pick(suite::tests_in_order())->name);
    FakeSuite fake{.detector = std::array{"diverged", "crashed", "stalled"}.at(seed % 3)};
    EXPECT_EQ(fake.play(with(Behaviour::fails, broken)), 1);
    for (const reports::SuiteTest& test : fake.report.tests)
      EXPECT_NE(test.state(), broken.contains(std::string(test.name)) ? SuiteState::passed : SuiteState::failed)
          << seed << " " << test.name;
  }
}

TEST(Suite, MinorVariantsAloneGiveNoTick) {
  FakeSuite fake;
  fake.play(
      [](const auto& one) { return one.variant.starts_with("bare-majority") ? Behaviour::misses : Behaviour::passes; });
  EXPECT_EQ(fake.test("failed-write").state(), SuiteState::not_reached);
}

TEST(Suite, AClockThatStepsBeforeTheLastHeartbeatGivesNoTick) {
  FakeSuite fake;
  fake.play([](const ComposedEpisode& one) {
    return one.test.starts_with("clock-") && one.variant != "step-first" ? Behaviour::misses : Behaviour::passes;
  });
  for (const char* test : {"clock-election", "clock-lease"})
    EXPECT_EQ(fake.test(test).state(), SuiteState::not_reached);
}

TEST(Suite, AMinorVariantThatIsNamedPassesWithoutStatingTheRule) {
  FakeSuite fake{.names = {"clock-election:step-first"}};
  EXPECT_EQ(fake.play(correct), 0);
  EXPECT_TRUE(fake.prints("clock-election:step-first passed, but covers only a corner of the rule"));
  EXPECT_FALSE(fake.prints(std::string(fake.test("clock-election").title)));
  EXPECT_FALSE(fake.test("clock-election").is_complete());
}

TEST(Suite, APassWithOneSettingDoesNotHideAMissWithAnotherInAnyFormat) {
  const SuiteCases cases{
      {.test = "torn-write", .variant = "plain", .settings = {{"parameters.batch", "2"}}, .passes = 1},
      {.test = "torn-write", .variant = "plain", .settings = {{"parameters.batch", "8"}}, .misses = 2}};
  const reports::SuiteReport report = suite_results(cases, "");
  EXPECT_EQ(report.counts_text(), "1 passed (1 case left out)");
  EXPECT_NE(render_suite_terminal(report, {}).find("1 test passed (1 case left out)"), std::string::npos);
  for (const std::string& text : {render_suite_terminal(report, {.verbose = true}), render_suite_json(report),
                                  render_suite_junit(report), render_suite_html(report)})
    EXPECT_NE(text.find("not tested with --set batch=8"), std::string::npos);
}

TEST(Suite, AnotherVariantOfAFailedTestIsNoSecondProblem) {
  const SuiteCases cases{
      {.test = "restart", .variant = "all", .incidents = {{.finding = "a"}}, .blame = Blame::own},
      {.test = "restart", .variant = "plain", .incidents = {{.finding = "b"}}, .blame = Blame::suspected}};
  EXPECT_EQ(suite_results(cases, "").problems.size(), 1U);
}

TEST(Suite, ACaseThatVersion040StoredKeepsItsFinding) {
  const Value stored =
      parse_json(R"([{"test":"figure-8","variant":"backlog-12","finding":"0badc0de","known":false}])").value();
  EXPECT_EQ(suite_results(cases_from_value(stored), "").count(SuiteState::failed), 1U);
}

TEST(Suite, AKnownFindingFailsNothingAndDropsNoVariant) {
  FakeSuite fake{.is_finding_known = true};
  EXPECT_EQ(fake.play(with(Behaviour::fails, {"figure-8"})), 0);
  for (const auto& variant : fake.test("figure-8").variants) EXPECT_EQ(variant.state, SuiteState::known);
}

TEST(Suite, AKnownFindingThatEndsEveryRunIsNoPass) {
  FakeSuite fake{.is_finding_known = true};
  EXPECT_EQ(fake.play([](const auto&) { return Behaviour::fails; }), 2);
}

TEST(Suite, AMissedVariantIsTriedAgainAndThenNamesItsStep) {
  FakeSuite second_try, never;
  std::set<std::string> tried;
  second_try.play([&](const ComposedEpisode& episode) {
    return tried.insert(episode.test + episode.variant).second ? Behaviour::misses : Behaviour::passes;
  });
  EXPECT_EQ(second_try.others(), 0U);
  EXPECT_EQ(never.play(with(Behaviour::misses, {"figure-8"})), 0);
  EXPECT_TRUE(never.prints("not tested: figure-8 (n1 did not win)"));
}

TEST(Suite, ATestWithoutAnAuditOrAVerdictDoesNotPass) {
  FakeSuite unaudited, unchecked;
  unaudited.play(with(Behaviour::is_not_audited, {"figure-8"}));
  EXPECT_EQ(unaudited.test("figure-8").state(), SuiteState::not_reached);
  EXPECT_EQ(unchecked.play(with(Behaviour::has_no_verdict, {"figure-8"})), 2);
  EXPECT_EQ(unchecked.others(), 1U);
}

TEST(Suite, ASuiteThatReachedLittleIsNoPassInAnyFormat) {
  FakeSuite fake;
  EXPECT_EQ(fake.play([](const auto& one) { return one.test < "m" ? Behaviour::passes : Behaviour::misses; }), 2);
  EXPECT_TRUE(fake.prints("This is no pass"));
  EXPECT_NE(render_suite_junit(fake.report).find("<error "), std::string::npos);
  EXPECT_EQ(suite_property(fake.report).state(), Property::State::not_tested);
}

TEST(Suite, WhatTheSystemLacksIsNamedAndNeverAskedOfIt) {
  FakeSuite fake{
      {.group_lacks = {{"membership", "no members"}, {"power", "no power"}}, .size_lacks = {{5, "not five"}}}};
  EXPECT_EQ(fake.play(correct), 0);
  EXPECT_TRUE(fake.prints("tests do not apply: no members"));
  EXPECT_TRUE(fake.prints("not apply: not five"));
  for (const SuiteBatch& batch : fake.batches) {
    for (const ComposedEpisode& episode : batch.schedule.episodes) {
      for (const std::string& group : groups_of(episode)) EXPECT_FALSE(fake.offer.group_lacks.contains(group));
    }
  }
}

TEST(Suite, AStatusWithoutRolesEndsItUnlessAnotherClusterHasThem) {
  FakeSuite never, once;
  EXPECT_EQ(never.play([](const auto&) { return Behaviour::is_skipped; }), 2);
  EXPECT_EQ(never.batches.size(), 3U);
  int played = 0;
  EXPECT_EQ(once.play([&](const auto&) { return ++played <= 3 ? Behaviour::is_skipped : Behaviour::passes; }), 0);
  EXPECT_EQ(once.others(), 0U);
}

TEST(Suite, ANamedVariantIsRepeatedAndHasToBeReached) {
  FakeSuite rare{.names = {"lease:plain:power"}}, missed{.names = {"lease", "figure-8", "late-vote", "old-leader"}};
  int played = 0;
  EXPECT_EQ(rare.play([&](const auto&) { return ++played == 15 ? Behaviour::fails : Behaviour::passes; }), 1);
  EXPECT_EQ(rare.batches.front().schedule.episodes.front().restart, ComposedEpisode::Restart::power);
  EXPECT_EQ(missed.play(with(Behaviour::misses, {"lease"})), 2);
}

TEST(Suite, AFailureOfOneShardOutweighsThePassOfAnother) {
  FakeSuite passing, failing;
  passing.play(correct);
  failing.play(with(Behaviour::fails, {"figure-8"}));
  merge_cases(passing.cases, cases_from_value(cases_to_value(failing.cases)));
  const reports::SuiteReport merged = suite_results(passing.cases, "");
  EXPECT_EQ(suite_property(merged).state(), Property::State::broken);
}

TEST(SuiteTitles, EachTestAndRuleSaysWhatWentWrongBesideItsRule) {
  std::set<std::string_view> titles;
  for (const suite::Test* test : suite::tests_in_order()) {
    EXPECT_FALSE(test->failure.title.empty() || test->failure.kinds.empty()) << test->name;
    EXPECT_TRUE(titles.insert(test->title).second && titles.insert(test->failure.title).second) << test->name;
  }
  titles.clear();
  for (const RaftRuleInfo& rule : raft_rules()) {
    EXPECT_FALSE(rule.failure.empty()) << rule.id;
    EXPECT_TRUE(titles.insert(rule.title).second && titles.insert(rule.failure).second) << rule.id;
  }
}

TEST(SuiteTitles, AFindingThatDoesNotShowTheRuleBrokenKeepsItsOwnTitle) {
  for (const auto& [detector, title] :
       {std::pair("diverged", "A snapshot left a node with wrong data"), std::pair("crashed", "A node crashed"),
        std::pair("stalled", "The cluster did not recover")}) {
    FakeSuite fake{.names = {"snapshot-install"}, .detector = detector};
    fake.play(with(Behaviour::fails, {"snapshot-install"}));
    EXPECT_EQ(fake.problems(), "snapshot-install");
    EXPECT_EQ(fake.report.title_of(fake.report.problems.at(0)), title);
  }
}

std::size_t occurrences(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

// Beside its finding, it has as many reasons for untested tests as a small description and a busy machine give.
reports::SuiteReport suite_with_one_finding(const std::string& failing) {
  const std::string remedy = ", which this description lacks; add it as the manual shows under what to expose";
  FakeSuite fake{
      {.group_lacks = {{"membership", "it needs [membership]" + remedy}, {"disk", "it needs disk faults" + remedy}},
       .size_lacks = {{5, "it takes 5 nodes" + remedy}}}};
  fake.play([&](const ComposedEpisode& one) {
    if (one.test == failing && !is_control(one)) return Behaviour::fails;
    return one.test.starts_with("late-") ? Behaviour::misses : Behaviour::passes;
  });
  for (reports::SuiteTest& test : fake.report.tests) {
    for (reports::SuiteVariant& variant : test.variants) {
      if (variant.state == SuiteState::not_reached)
        variant.detail = std::string(test.name) + " needs a message" + remedy;
    }
  }
  fake.report.directory = "suites/mykv/20270101T020304Z";
  fake.report.main_notes = {"18204 messages were read as JSON over HTTP, and checked against 12 of 14 message rules."};
  fake.report.problems.at(0).sentence = "At index 54, n3 has other data than n1 and n2" + remedy + remedy + ".";
  return fake.report;
}

TEST(SuiteTerminal, OneFindingIsToldOnceAndFitsThirtyLinesOfAHundredColumns) {
  for (const char* failing : {"snapshot-install", "power-loss", "figure-8", "current-reads"}) {
    for (const bool has_baseline : {false, true}) {
      reports::SuiteReport report = suite_with_one_finding(failing);
      if (has_baseline) report.comparison = {.newly_failing = {failing}, .fixed = {"lease"}, .still_passing = 30};
      const std::string text = render_suite_terminal(report, {});
      EXPECT_LE(reports::rows_on_screen(text), 30U) << text;
      const reports::SuiteProblem& problem = report.problems.at(0);
      for (const std::string& part : {report.title_of(problem), problem.sentence, problem.command + "\n"})
        EXPECT_EQ(occurrences(text, part), 1U) << part << " in\n" << text;
      EXPECT_EQ(occurrences(text, "…"), 0U) << text;
      EXPECT_EQ(text.find("1 ✗ ") < text.find("Basics"), has_baseline) << text;
    }
  }
}

TEST(SuiteTerminal, ItsFirstScreensHaveNoWordsOfTheDetails) {
  const reports::SuiteReport report = suite_with_one_finding("snapshot-install");
  const std::string summary = render_suite_markdown(report);
  for (const std::string& text : {render_suite_terminal(report, {}), summary.substr(0, summary.find("<details>"))}) {
    for (const char* word : {"problem", "variant", "episode", "undecided", "blocked", "reached", "harm", "decisive"})
      EXPECT_EQ(occurrences(text, word), 0U) << word << " in\n" << text;
  }
}

TEST(SuiteTerminal, WhatPassedIsCountedByTopicAndListedOnlyIfVerbose) {
  FakeSuite fake;
  fake.play(with(Behaviour::fails, {"lost-at-commit"}));
  const auto tests_in = [](std::size_t topic) { return suite::topics().at(topic).tests.size(); };
  EXPECT_TRUE(fake.prints(fmt::format("✓ Basics: {} passed   ✓ Elections: {} passed", tests_in(0), tests_in(1))));
  EXPECT_TRUE(fake.prints(fmt::format("✗ Replication: 1 failed, {} passed", tests_in(2) - 1)));
  for (const reports::SuiteTest& test : fake.report.tests) {
    if (test.state() != SuiteState::passed) continue;
    EXPECT_FALSE(fake.prints(std::string(test.title))) << test.name;
    EXPECT_TRUE(fake.prints_if_verbose("✓ " + std::string(test.title))) << test.name;
  }
}

TEST(SuiteTerminal, EachTestThatIsLeftOutOfAFullScreenIsCounted) {
  std::vector<reports::MarkedLine> lines(5, {"–", "2 tests do not apply", 2});
  EXPECT_EQ(split(reports::lines_within(lines, 3, {}), '\n').at(2), "– and 6 more; --verbose and the report list them");
  EXPECT_EQ(occurrences(reports::lines_within(lines, 5, {}), "2 tests"), 5U);
}

TEST(SuiteReasons, ATestThatWasNotPlayedHasTheReasonForWhichItWasDropped) {
  for (const auto& [kind, reason] :
       {std::pair(reports::DropReason::out_of_budget, std::string("the budget ran out")),
        std::pair(reports::DropReason::interrupted, std::string("the suite was interrupted"))}) {
    SuiteCases cases = enumerate_cases(choose_variants({"lease", "figure-8"}).value(), {});
    SuitePlanner(cases, SuitePlanner::Use::suite).drop_open_cases(kind);
    reports::SuiteReport report = suite_results(cases_from_value(cases_to_value(cases)), "");
    EXPECT_EQ(occurrences(render_suite_terminal(report, {}), "not tested: figure-8, lease (" + reason + ")"), 1U);
    report.has_run_out_of_time = true;
    EXPECT_EQ(report.left_out() == "The budget left out 2 tests.", kind == reports::DropReason::out_of_budget);
  }
}

TEST(Suite, NoTextOfTheSystemBecomesMarkup) {
  FakeSuite fake{{.lack = "<img>\x1b[2J"}};
  fake.play(correct);
  fake.report.system = "<img>";
  EXPECT_EQ((render_suite_html(fake.report) + render_suite_junit(fake.report)).find("<img>"), std::string::npos);
  EXPECT_FALSE(fake.prints("\x1b"));
}

TEST(SuiteReasons, ATestDoesNotWaitForTheFindingThatItShowedItself) {
  FakeSuite fake;
  fake.play(with(Behaviour::fails_early, {"figure-8"}));
  EXPECT_TRUE(fake.prints("not tested: figure-8 (it ran into finding 1)"));
  EXPECT_FALSE(fake.prints("for the fix"));
}

TEST(SuiteTotals, ANewFindingThatNoTestShowsFailsInJUnitToo) {
  const reports::SuiteReport report{.findings = {{.id = "ab1e", .example = {.detector = "crashed"}}}};
  EXPECT_EQ(report.headline(), "✗ 1 finding");
  EXPECT_EQ(occurrences(render_suite_junit(report), "<failure"), 1U);
}

}  // namespace
}  // namespace faultline::campaign
