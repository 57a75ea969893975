// The suite's plan and verdict, on a system whose behaviour in each test is given.
#include "adapters/campaign/suite/suite_planner.hpp"

#include <gtest/gtest.h>

#include <functional>

#include "adapters/campaign/suite/enumeration.hpp"
#include "adapters/campaign/suite/suite_results.hpp"

namespace faultline::campaign {
namespace {

using namespace std::chrono_literals;
using reports::SuiteState;

enum class Behaviour : std::uint8_t {
  passes,
  misses,
  is_skipped,
  is_not_audited,
  has_no_verdict,
  fails,
  fails_unnoticed,
  fails_at_end,
  fails_at_restart,
  fails_next
};
using System = std::function<Behaviour(const ComposedEpisode&)>;

System with(Behaviour behaviour, const std::set<std::string>& tests) {
  return [=](const ComposedEpisode& episode) { return tests.contains(episode.test) ? behaviour : Behaviour::passes; };
}

struct FakeSuite {
  SuiteOffer offer = {};
  std::vector<std::string> names = {};
  bool is_finding_known = false;
  SuiteCases cases = {};
  std::vector<SuiteBatch> batches = {};
  reports::SuiteReport report = {};

  [[nodiscard]] SuiteRun run(const SuiteBatch& batch, const System& system) const {
    using enum Behaviour;
    SuiteRun played;
    played.record.outcome = Outcome::valid;
    Behaviour behaviour = passes;
    for (const ComposedEpisode& episode : batch.schedule.episodes) {
      behaviour = behaviour == fails_next ? fails : system(episode);
      const Instant began(10s * static_cast<int>(played.episodes.size()));
      played.episodes.push_back({.episode = episode, .began = began, .elections = {250ms}});
      played.episodes.back().test_result = {composed::TestResult::Reach::reached};
      if (behaviour == fails_at_restart) {
        played.episodes.back().situations = {"cluster-restart"};
        behaviour = fails;
      }
      if (behaviour == misses)
        played.episodes.back().test_result = {composed::TestResult::Reach::missed, "n1 did not win"};
      if (behaviour == is_skipped)
        played.episodes.back().test_result = {composed::TestResult::Reach::inapplicable, "no role"};
      if (behaviour == has_no_verdict) played.record.outcome = Outcome::unknown;
      if (behaviour == fails || behaviour == fails_unnoticed || behaviour == fails_at_end) {
        const Finding finding{
            .detector = "diverged", .sentence = "", .time = began + (behaviour == fails_at_end ? 1000s : 1s)};
        played.sightings.push_back({finding, "0badc0de", {.is_accepted = is_finding_known}});
        played.record.outcome = Outcome::invalid;
      }
      if (behaviour == fails || behaviour == is_not_audited) break;
      played.episodes.back().ended = began + 5s;
    }
    return played;
  }

  // Three clusters run side by side. Returns the exit code.
  int play(const System& system) {
    cases = enumerate_cases(choose_variants(names).value(), offer);
    SuitePlanner planner(cases, 3);
    for (std::size_t ended = 0; ended < 2000; ++ended) {
      while (batches.size() < ended + 3 && planner.has_next()) batches.push_back(planner.next(3, batches.size()));
      if (ended == batches.size()) break;
      planner.learn(batches[ended], run(batches[ended], system));
    }
    EXPECT_EQ(planner.cases_left(), 0U);
    report = {.system = "fake", .tests = test_results(cases, "suite"), .are_tests_named = !names.empty()};
    return report.exit_code();
  }

  [[nodiscard]] const reports::SuiteTest& test(std::string_view name) const {
    return *std::ranges::find(report.tests, name, &reports::SuiteTest::name);
  }
  [[nodiscard]] std::size_t others() const { return report.tests.size() - report.count(SuiteState::passed); }
  [[nodiscard]] bool prints(const std::string& text) const {
    return render_suite_terminal(report, {}).find(text) != std::string::npos;
  }
};

const System correct = with(Behaviour::passes, {});
const SuiteOffer with_parameters{
    .parameters = {{"batch", {"64", "8", "2"}}, {"mode", {"a", "a", "b", "c"}}, {"timeout", {"1s", "1s", "200ms"}}}};

TEST(Suite, AFindingThatFailedNoTestComesWithItsCommand) {
  FakeSuite fake{with_parameters};
  fake.play(correct);
  fake.report.findings.emplace_back().repro = "faultline replay runs/7";
  EXPECT_TRUE(fake.prints("faultline replay runs/7"));
}

TEST(Suite, ACorrectSystemPlaysEachCaseOnceAndMemberChangesLast) {
  FakeSuite fake{with_parameters};
  EXPECT_EQ(fake.play(correct), 0);
  EXPECT_EQ(fake.others(), 0U);
  for (const SuiteCase& one : fake.cases) EXPECT_EQ(one.passes, 1U) << one.name();
  EXPECT_LT(4 * fake.batches.size(), fake.cases.size());
  for (const SuiteBatch& batch : fake.batches) {
    EXPECT_TRUE(std::ranges::is_sorted(batch.cases, {}, [&](std::size_t n) { return fake.cases[n].changes_members; }));
    for (const std::size_t n : batch.cases) {
      EXPECT_TRUE(std::ranges::includes(batch.options, fake.cases[n].settings));
      EXPECT_EQ(batch.options.at("nodes"), std::to_string(fake.cases[n].nodes));
      EXPECT_TRUE(!fake.cases[n].keeps_spare || n == batch.cases.back());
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
    EXPECT_TRUE(fake.prints("recurred in 3 of 3 runs"));
    EXPECT_TRUE(fake.prints("suite --test figure-8:"));
    EXPECT_TRUE(fake.prints(" --set batch=2 --set mode=a --set timeout=200ms\n"));
    EXPECT_EQ(fake.test("figure-8").variants.back().state, SuiteState::not_run);
  }
}

TEST(Suite, AFailureThatDoesNotRecurStillFailsTheSuite) {
  FakeSuite fake;
  int played = 0;
  EXPECT_EQ(fake.play([&](const ComposedEpisode&) { return ++played == 5 ? Behaviour::fails : Behaviour::passes; }), 1);
  EXPECT_EQ(fake.others(), 1U);
  EXPECT_TRUE(fake.prints("did not recur in 3 runs"));
}

TEST(Suite, OneMistakeThatFailsTwoTestsIsToldOnce) {
  FakeSuite fake;
  EXPECT_EQ(fake.play(with(Behaviour::fails, {"figure-8", "lease"})), 1);
  EXPECT_TRUE(fake.prints("The same finding as figure-8."));
  EXPECT_FALSE(fake.prints("--test lease"));
}

TEST(Suite, AFinalPowerLossFailsOnlyOneTestUnlessItsFindingIsKnown) {
  FakeSuite fake{with_parameters}, known{.is_finding_known = true};
  const auto never_syncs = [](const ComposedEpisode& episode) {
    return episode.restart == ComposedEpisode::Restart::power ? Behaviour::fails_at_restart : Behaviour::passes;
  };
  known.play(never_syncs);
  EXPECT_GT(known.others(), 1U);
  EXPECT_EQ(fake.play(never_syncs), 1);
  EXPECT_EQ(fake.others(), 1U);
  EXPECT_TRUE(fake.prints("recurred in 3 of 3 runs"));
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
  EXPECT_TRUE(never.prints("not reached: n1 did not win"));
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
  EXPECT_EQ(once.play([&](const auto&) { return ++played <= 12 ? Behaviour::is_skipped : Behaviour::passes; }), 0);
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
  const reports::SuiteReport merged{.system = "fake", .tests = test_results(passing.cases, "")};
  EXPECT_EQ(suite_property(merged).state(), Property::State::broken);
}

TEST(Suite, NoTextOfTheSystemBecomesMarkup) {
  FakeSuite fake{{.lack = "<img>\x1b[2J"}};
  fake.play(correct);
  fake.report.system = "<img>";
  EXPECT_EQ((render_suite_html(fake.report) + render_suite_junit(fake.report)).find("<img>"), std::string::npos);
  EXPECT_FALSE(fake.prints("\x1b"));
}

}  // namespace
}  // namespace faultline::campaign
