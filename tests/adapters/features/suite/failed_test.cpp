// What --failed plays after earlier suites, and its verdict.
#include <gtest/gtest.h>

#include <faultline/formats.hpp>

#include "adapters/features/suite/planning/compare/failed_cases.hpp"
#include "adapters/features/suite/planning/played_suite.hpp"
#include "fake_suite.hpp"

namespace faultline::campaign {
namespace {

using fakes::Behaviour;
using fakes::FakeSuite;
using fakes::System;
using reports::SuiteState;

// Each suite leaves its suite.json for the next.
struct AuthorsLoop {
  SuiteOffer offer = {.parameters = {{"batch", {"64", "8", "2"}}}};
  std::vector<Value> results = {};  // the newest first
  FakeSuite last = {};

  int play(const System& system, const std::vector<std::string>& names = {}) {
    last = {.offer = offer, .names = names};
    last.play(system);
    return store({.are_tests_named = !names.empty()});
  }

  int play_failed(const System& system) {
    FailedCases chosen = choose_failed_cases(enumerate_cases(choose_variants({}).value(), offer), results);
    last = {.cases = std::move(chosen.cases)};
    last.play_cases(system);
    return store({.is_retry = !chosen.is_whole, .needs_enough = chosen.needs_enough, .postponed = chosen.postponed});
  }

  int store(PlayedSuite played) {
    played.command = "faultline suite";
    played.cases = last.cases;
    for (const CampaignFinding& finding : last.report.findings) {
      played.failures.push_back({.run = finding.id,
                                 .outcome = Outcome::invalid,
                                 .findings = {finding.example},
                                 .planned = Planned(),
                                 .stored_id = finding.id});
    }
    last.report = played.report(".");
    results.insert(results.begin(), parse_json(render_suite_json(last.report)).value());
    return last.report.exit_code();
  }

  [[nodiscard]] std::size_t plays(const std::string& test = {}) const {
    std::size_t count = 0;
    for (const SuiteBatch& batch : last.batches) {
      for (const ComposedEpisode& episode : batch.schedule.episodes)
        count += test.empty() || episode.test == test ? 1 : 0;
    }
    return count;
  }
};

System failing(const std::set<std::string>& tests) { return fakes::with(Behaviour::fails, tests); }

TEST(Failed, ItPlaysTheFailureFirstAndSucceedsOnceThatIsFixed) {
  AuthorsLoop loop;
  ASSERT_EQ(loop.play(failing({"late-append"})), 1);
  const std::string failure = loop.last.report.failures.at(0).variant;
  EXPECT_EQ(loop.play_failed(failing({"late-append"})), 1);
  EXPECT_EQ(loop.last.problems(), "late-append");
  EXPECT_EQ(loop.last.batches.size(), 2U);  // The second is its control.
  EXPECT_FALSE(loop.last.prints("whole suite:"));
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  const SuiteBatch& first = loop.last.batches.front();
  EXPECT_EQ(first.cases, std::vector(rounds_alone, first.cases.front()));
  EXPECT_TRUE(loop.last.cases[first.cases.front()].name().starts_with(failure));
  EXPECT_EQ(loop.plays(), loop.plays("late-append"));
  EXPECT_TRUE(loop.last.prints("✓ The failure is gone; "));
  for (const std::string& text : {render_suite_terminal(loop.last.report, {}), render_suite_markdown(loop.last.report),
                                  render_suite_html(loop.last.report)})
    EXPECT_NE(text.find("Next, play the whole suite: faultline suite"), std::string::npos);
}

TEST(Failed, EachTestThatWaitedGetsAResultInAThirdOfThePlaysOfAWholeSuite) {
  AuthorsLoop loop;
  loop.play(fakes::correct);
  const std::size_t whole = loop.plays();
  ASSERT_EQ(loop.play(fakes::without(suite::Basic::failover)), 1);
  const std::vector<std::string> blocked = loop.last.report.tests_blocked_by(loop.last.report.problems.at(0));
  ASSERT_GT(2 * blocked.size(), suite::tests_in_order().size());
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  EXPECT_EQ(loop.last.batches.front().schedule.episodes.front().test, "failover");
  for (const std::string& test : blocked) EXPECT_EQ(loop.last.test(test).state(), SuiteState::passed) << test;
  EXPECT_LT(3 * loop.plays(), whole);
}

TEST(Failed, ItFindsWhatTheFailureHadHidden) {
  AuthorsLoop loop;
  loop.play(fakes::without(suite::Basic::power_loss));
  EXPECT_EQ(loop.play_failed(failing({"torn-write"})), 1);
  EXPECT_EQ(loop.last.problems(), "torn-write");
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  EXPECT_EQ(loop.plays("power-loss"), 0U);
}

TEST(Failed, ATestThatMetHarmWhileItWaitedPlaysAllItsOtherVariants) {
  const SuiteCases all = enumerate_cases(choose_variants({}).value(), {.compaction = "snapshot"});
  const auto is_played = [&all](const std::string& harmed_variants) {
    const Value result = parse_json(R"({"failures":[{"test":"figure-8:backlog-12"}],"tests":[
        {"name":"figure-8","variants":[{"name":"backlog-12","state":"failed"}]},
        {"name":"surviving-write","variants":[{"name":"plain","state":"blocked"},{"name":"snapshot","state":"not-run"}]}],
        "marks":{"surviving-write":{"mark":"harmed","failing":[)" +
                                    harmed_variants + "]}}}")
                             .value();
    return std::ranges::any_of(choose_failed_cases(all, std::span(&result, 1)).cases, [](const SuiteCase& one) {
      return one.test == "surviving-write" && one.variant == "snapshot" && !one.is_optional;
    });
  };
  EXPECT_TRUE(is_played(R"("plain")"));
  EXPECT_FALSE(is_played(""));
}

TEST(Failed, TestsThatAreNeverReachedDoNotSpoilTheSuccess) {
  const auto system = [](Behaviour in_figure_8) -> System {
    return [=](const ComposedEpisode& one) {
      if (one.test == "figure-8" && !fakes::is_control(one)) return in_figure_8;
      return one.test.starts_with("late-") ? Behaviour::misses : Behaviour::passes;
    };
  };
  AuthorsLoop loop;
  loop.play(system(Behaviour::fails));
  EXPECT_EQ(loop.play_failed(system(Behaviour::passes)), 0);
  EXPECT_EQ(loop.last.test("late-snapshot").state(), SuiteState::not_reached);
  EXPECT_EQ(loop.plays("late-snapshot"), 3U);
}

TEST(Failed, AFailureThatIsNotReachedIsNoSuccessAndStaysAFailure) {
  AuthorsLoop loop;
  loop.play(failing({"figure-8"}));
  EXPECT_EQ(loop.play_failed(fakes::with(Behaviour::misses, {"figure-8"})), 2);
  EXPECT_TRUE(loop.last.prints("failed last time, and was not tested now"));
  loop.offer.lack = "no roles";
  EXPECT_EQ(loop.play_failed(fakes::correct), 2);
  loop.offer.lack.clear();
  loop.results.resize(1);  // With --out, it has replaced the first result.
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  EXPECT_TRUE(loop.last.prints("The failure is gone"));
}

TEST(Failed, AFailureOfATestThatTurnsOutNotToApplyIsSettled) {
  AuthorsLoop loop;
  ASSERT_EQ(loop.play(failing({"retried-write"})), 1);
  EXPECT_EQ(loop.play_failed(fakes::with(Behaviour::does_not_apply, {"retried-write"})), 0);
  EXPECT_TRUE(loop.last.report.failures.empty());
  EXPECT_FALSE(loop.last.prints("The failure is gone"));
}

TEST(Failed, WhatHadNoResultIsResumedAfterTheFixEvenIfEachResultReplacesTheLast) {
  AuthorsLoop loop;
  const auto& variants = suite::find_test("stale-tail").value()->variants;
  loop.play([&](const ComposedEpisode& one) {
    if (one.test == "figure-8" && !fakes::is_control(one)) return Behaviour::fails;
    return one.test == "stale-tail" && one.variant == variants.at(1) ? Behaviour::misses : Behaviour::passes;
  });
  ASSERT_EQ(loop.play_failed(fakes::correct), 0);
  ASSERT_EQ(loop.plays("stale-tail"), 0U);
  loop.results.resize(1);
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  EXPECT_FALSE(is_result_of_whole_suite(loop.results.front()));
  ASSERT_EQ(loop.last.test("stale-tail").variants.size(), 1U);
  EXPECT_EQ(loop.last.test("stale-tail").variants.front().name, variants.at(1));
}

TEST(SharedLack, OnlyALackOfSnapshotsRulesOutTheOtherTestsOfSnapshots) {
  for (const auto& [skipped, is_shared] : {std::pair("plain", true), {"deletion+idle", false}}) {
    FakeSuite suite;
    suite.play([variant = skipped](const ComposedEpisode& one) {
      return one.test == "snapshot-install" && one.variant == variant ? Behaviour::does_not_apply : Behaviour::passes;
    });
    // Some variants of that test are played before the lack is known.
    const auto is_ruled_out = [](const SuiteCase& one) { return one.test == "late-snapshot" && !one.lack.empty(); };
    EXPECT_EQ(std::ranges::any_of(suite.cases, is_ruled_out), is_shared) << skipped;
  }
}

TEST(Failed, WhatDidNotApplyIsPlayedOnceItDoes) {
  AuthorsLoop loop;
  loop.offer.snapshot_lack = loop.offer.compaction_lack = "no snapshots";
  loop.play(failing({"figure-8"}));
  loop.play_failed(failing({"figure-8"}));
  EXPECT_EQ(loop.last.test("late-snapshot").state(), SuiteState::inapplicable);
  // It has passed, although one of its variants needs a snapshot.
  EXPECT_EQ(std::ranges::count(loop.last.report.tests, "stale-tail", &reports::SuiteTest::name), 0);
  loop.offer.snapshot_lack = loop.offer.compaction_lack = "";
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  EXPECT_EQ(loop.last.test("late-snapshot").state(), SuiteState::passed);
  EXPECT_GT(loop.plays("stale-tail"), 0U);
}

TEST(Failed, ARareFailureHasToPassOnSeveralClusters) {
  AuthorsLoop loop;
  int played = 0;
  loop.play([&](const auto& one) {
    return one.test == "lost-at-commit" && ++played == 1 ? Behaviour::fails : Behaviour::passes;
  });
  played = 0;
  const System fails_late = [&](const auto& one) {
    const bool is_failure = one.test == "lost-at-commit" && !fakes::is_control(one);
    return is_failure && ++played == 7 ? Behaviour::fails : Behaviour::passes;
  };
  EXPECT_EQ(loop.play_failed(fails_late), 1);
}

TEST(Failed, AFindingAtAFinalRestartIsPlayedWithThatRestart) {
  const System loses_data = [](const ComposedEpisode& one) {
    return one.restart == ComposedEpisode::Restart::power ? Behaviour::fails_at_restart : Behaviour::passes;
  };
  AuthorsLoop loop;
  ASSERT_EQ(loop.play(loses_data, {"lease:plain:power"}), 1);
  EXPECT_EQ(loop.play_failed(loses_data), 1);
}

TEST(Failed, APassOfTheFindingsCommandDoesNotHideTheTestsThatWaited) {
  AuthorsLoop loop;
  loop.play(fakes::without(suite::Basic::reads));
  ASSERT_EQ(loop.play(fakes::correct, {"current-reads"}), 0);
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  EXPECT_EQ(loop.last.test("lease").state(), reports::SuiteState::passed);
}

TEST(Failed, WithoutAFailureItPlaysAllThatIsLeftAndThenTheWholeSuite) {
  AuthorsLoop loop;
  const System reaches_little = [](const auto& one) { return one.test < "e" ? Behaviour::passes : Behaviour::misses; };
  ASSERT_EQ(loop.play(reaches_little), 2);
  EXPECT_EQ(loop.play_failed(reaches_little), 2);
  EXPECT_EQ(loop.play_failed(fakes::correct), 0);
  EXPECT_TRUE(loop.last.test("stale-tail").is_complete());
  EXPECT_EQ(loop.plays("current-reads"), 0U);
  loop.play_failed(fakes::correct);
  EXPECT_TRUE(is_result_of_whole_suite(loop.results.front()));
}

TEST(Failed, AResultOfVersion06NamesItsFailuresByTheirStatesAndProblems) {
  const std::vector<Value> results{parse_json(R"({"problems": [{"test": "lease:plain:kill", "known": false}], "tests": [
      {"name": "figure-8", "variants": [{"name": "backlog-12", "state": "failed"}]},
      {"name": "lease", "variants": [{"name": "plain", "state": "passed"}]},
      {"name": "minority", "variants": [{"name": "of-four", "state": "passed"}]}]})")
                                       .value()};
  std::set<std::string> failures;
  for (const SuiteCase& one : choose_failed_cases(enumerate_cases(choose_variants({}).value(), {}), results).cases) {
    EXPECT_TRUE(one.has_failed_before && one.runs_alone);
    failures.insert(one.test);
  }
  EXPECT_EQ(failures, (std::set<std::string>{"figure-8", "lease"}));
}

}  // namespace
}  // namespace faultline::campaign
