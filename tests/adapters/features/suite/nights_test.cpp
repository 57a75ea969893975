// Nights that are too short for the whole suite, each compared with those before it.
#include "adapters/features/suite/planning/order/nights.hpp"
#include "reports/campaign/campaign_lines.hpp"
#include "reports/campaign/campaign_page.hpp"

#include <gtest/gtest.h>

#include "adapters/features/suite/hunt/planner.hpp"
#include "adapters/features/suite/planning/compare/lost_results.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "fake_suite.hpp"
#include "reports/campaign/campaign_words.hpp"

namespace faultline::campaign {
namespace {

using fakes::Behaviour;
using Refuses = std::function<bool(const suite::Needs&)>;

CampaignReport sound_night(std::size_t day) {
  CampaignReport report;
  report.name = "kv";
  report.utc = "2027-01-" + std::to_string(10 + day) + " 02:00:00 UTC";
  report.cells = {{.target = "kv", .workload = "register", .nemesis = "suite", .runs = 4, .valid = 4}};
  return report;
}

struct ShortNights {
  std::size_t runs = 4;
  fakes::System system = fakes::correct;
  Refuses refuses = [](const suite::Needs&) { return false; };
  std::vector<PastCampaign> history = {};
  SuiteCases cases = {};
  CampaignReport report = {};

  [[nodiscard]] SuiteRun run_of(const SuiteBatch& batch) const {
    SuiteRun run = fakes::FakeSuite().run(batch, system);
    for (std::size_t position = 0; position < run.episodes.size(); ++position) {
      if (refuses(cases[batch.cases[position]].needs))
        run.episodes[position].test_result = {composed::TestResult::Reach::missed, "n1 says: not today", true};
    }
    return run;
  }

  int play() {
    const Baseline baseline = baseline_of(history);
    cases = enumerate_cases(choose_variants({}).value(), {.has_next_version = false, .compaction = "snapshot"});
    put_oldest_first(cases, baseline);
    SuitePlanner planner(cases, SuitePlanner::Use::night, baseline);
    for (std::size_t run = 0; run < runs && planner.has_next(); ++run) {
      const SuiteBatch batch = planner.next(1, run);
      planner.learn(batch, run_of(batch));
    }
    const TestMarks marks = marks_of(cases, suite_results(cases, ""));
    report = sound_night(history.size());
    if (!history.empty()) report.comparison = compare_tests(baseline, cases, marks);
    PastCampaign night = past_of(report);
    record_cases(night, cases, marks, report.comparison.value_or(Comparison()));
    history.push_back(past_from(to_json(night)).value());
    return campaign_exit_code(report);
  }

  [[nodiscard]] std::set<std::string> tests_without_result() const {
    const Baseline baseline = baseline_of(history);
    std::set<std::string> tests;
    for (const SuiteCase& one : cases) {
      if (!baseline.result_nights.contains(one.test)) tests.insert(one.test);
    }
    return tests;
  }
  [[nodiscard]] Comparison changes() const { return report.comparison.value_or(Comparison()); }
};

TEST(Nights, ShortOnesTakeTurnsUntilEachTestHasAResultAlsoBesideTestsThatAreNeverReached) {
  const std::set<std::string> never{"two-candidates", "figure-8", "late-append"};
  ShortNights nights{.runs = 6, .system = fakes::with(Behaviour::misses, never)};
  nights.play();
  ASSERT_GT(nights.tests_without_result().size(), never.size() + 5);
  for (int night = 0; night < 4; ++night) nights.play();
  EXPECT_EQ(nights.tests_without_result(), never);
}

TEST(Nights, ATestThatNeedsItsOwnClusterDoesNotWaitForThoseOfTheLastNight) {
  ShortNights nights{.runs = 6};
  nights.play();
  const std::set<std::string> left_out = nights.tests_without_result();
  ASSERT_FALSE(left_out.empty());
  const Baseline baseline = baseline_of(nights.history);
  SuiteCases cases =
      enumerate_cases(choose_variants({}).value(), {.has_next_version = false, .compaction = "snapshot"});
  put_oldest_first(cases, baseline);
  SuitePlanner planner(cases, SuitePlanner::Use::night, baseline);
  (void)planner.next(1, 0);  // The first run also sees whether the server still takes its commands.
  std::size_t runs = 0;
  for (; planner.has_next(); ++runs) {
    const SuiteBatch batch = planner.next(1, runs);
    if (cases[batch.cases.front()].last_night > 0) break;
    for (const std::size_t index : batch.cases) EXPECT_TRUE(left_out.contains(cases[index].test)) << cases[index].test;
  }
  EXPECT_GT(runs, 1U);
}

TEST(Nights, TheCommandsThatWorkedAreTriedInTheFirstRunAlsoIfAnotherWasNeverTried) {
  ShortNights nights{.runs = 4};
  nights.play();
  PastCampaign& earlier = nights.history.back();
  for (const SuiteCase& one : nights.cases) {
    if (!one.needs.spare) continue;
    earlier.marks.erase(one.test);
    std::erase_if(earlier.played, [&](const std::string& key) { return key.starts_with(one.test + ":"); });
  }
  const Baseline baseline = baseline_of(nights.history);
  SuiteCases cases =
      enumerate_cases(choose_variants({}).value(), {.has_next_version = false, .compaction = "snapshot"});
  put_oldest_first(cases, baseline);
  const SuiteBatch first = SuitePlanner(cases, SuitePlanner::Use::night, baseline).next(1, 0);
  for (const auto command : {&suite::Needs::compaction, &suite::Needs::working_transfer}) {
    EXPECT_TRUE(std::ranges::any_of(first.cases, [&](std::size_t index) {
      const SuiteCase& one = cases[index];
      return one.needs.*command && baseline.has_passed(one.test, one.variant, settings_key(one));
    }));
  }
}

TEST(Nights, TheVariantsOfATestTakeTurnsToo) {
  ShortNights nights{.runs = 8};
  for (int night = 0; night < 40; ++night) nights.play();
  const Baseline baseline = baseline_of(nights.history);
  for (const SuiteCase& one : nights.cases) EXPECT_TRUE(baseline.case_nights.contains(case_key(one))) << one.name();
}

TEST(Nights, ATestThatFailedIsPlayedFirstUntilItPasses) {
  ShortNights nights{.runs = 25, .system = fakes::with(Behaviour::fails, {"figure-8"})};
  nights.play();
  ASSERT_EQ(nights.history.back().marks.at("figure-8").kind, TestMark::Kind::failed);
  nights.runs = 1;
  nights.system = fakes::correct;
  nights.play();
  EXPECT_EQ(nights.changes().fixed, std::vector<std::string>{"figure-8"});
}

TEST(Nights, TheFailedVariantsOfATestMayPassInDifferentNights) {
  using enum TestMark::Kind;
  Baseline baseline;
  baseline.add_night({{"a", {failed, {}, {"x", "y"}}}});
  baseline.add_night({{"a", {passed, {{"x", {}}}}}});
  EXPECT_TRUE(baseline.has_failed("a"));
  EXPECT_EQ(baseline.compare({{"a", {passed, {{"y", {}}}}}}).fixed, std::vector<std::string>{"a"});
}

TEST(Nights, AServerThatBeginsToRefuseACommandFailsTheNextNightWithItsErrorAtTheTop) {
  for (const auto command : {&suite::Needs::compaction, &suite::Needs::working_transfer, &suite::Needs::spare}) {
    ShortNights nights{.runs = 2};
    ASSERT_EQ(nights.play(), 0);
    nights.refuses = [command](const suite::Needs& needs) { return needs.*command; };
    ASSERT_EQ(nights.play(), 1);
    const CampaignReport& report = nights.report;
    EXPECT_FALSE(nights.changes().newly_failing.empty());
    EXPECT_TRUE(campaign_headline(report).starts_with("✗ The server now refuses a step of "));
    for (const std::string& text :
         {reports::campaign_for_terminal(report, "index.html", {.utf8 = true}).substr(0, 300),
          render_campaign_markdown(report).substr(0, 600), reports::render_campaign_page(report, {}),
          render_campaign_junit(report), render_campaign_annotations(report)})
      EXPECT_NE(text.find("not today"), std::string::npos) << text.substr(0, 1000);
  }
}

TEST(Nights, ARefusalIsNewOnceAndFailsEachNightUntilItIsFixed) {
  ShortNights nights;
  nights.play();
  const Refuses nothing = std::exchange(nights.refuses, [](const suite::Needs& needs) { return needs.spare; });
  nights.play();
  const std::string test = nights.changes().newly_failing.at(0);
  EXPECT_EQ(nights.play(), 1);
  EXPECT_EQ(std::ranges::count(nights.changes().newly_failing, test), 0);
  EXPECT_NE(reports::campaign_for_terminal(nights.report, "index.html", {.utf8 = true}).find("Still refused: "),
            std::string::npos);
  nights.refuses = nothing;
  EXPECT_EQ(nights.play(), 0);
  EXPECT_EQ(std::ranges::count(nights.changes().fixed, test), 1);
}

TEST(Nights, WhatTheServerHasAlwaysRefusedOrRefusesOnceFailsNoNight) {
  ShortNights always{.refuses = [](const suite::Needs& needs) { return needs.learner; }}, once;
  for (int night = 0; night < 6; ++night) EXPECT_EQ(always.play(), 0);
  once.play();
  int refusals = 0;
  once.refuses = [&refusals](const suite::Needs& needs) { return needs.spare && ++refusals == 1; };
  EXPECT_EQ(once.play(), 0);
}

TEST(Nights, TheWorkloadThatRanLongestAgoComesFirst) {
  Matrix matrix = read_matrix("x.toml", "hunt.target = 'raft'\n").value();
  const auto first_workload = [&matrix](const std::vector<std::set<std::string>>& nights) {
    std::vector<PastCampaign> history;
    for (const std::set<std::string>& workloads : nights) {
      PastCampaign night;
      night.workloads = workloads;
      history.push_back(past_from(to_json(night)).value());
    }
    matrix.baseline = baseline_of(history);
    HuntState state;
    const FindingTally tally(matrix, "2027-01-01");
    HuntPlanner planner(matrix, state, tally, {.workloads = {"kv-append", "register", "set"}, .is_night = true});
    return planner.next(std::chrono::minutes(3)).spec.options.at("workload");
  };
  EXPECT_EQ(first_workload({}), "kv-append");
  EXPECT_EQ(first_workload({{"kv-append"}}), "register");
  EXPECT_EQ(first_workload({{"kv-append", "register"}, {"kv-append"}}), "set");
  EXPECT_EQ(first_workload({{"kv-append", "register", "set"}}), "kv-append");
}

// Of a finding tonight. Each earlier night has had it (x), has been clean (.), or has run nothing (-).
std::string state_after(std::string_view nights) {
  const Conditions cell{"kv", "register", "suite", std::set<std::string>{"kill"}, 4};
  const CampaignFinding finding{
      .id = "ab1e", .target = "kv", .workload = "register", .example = {.detector = "stale-read"}, .needs = {cell}};
  std::vector<PastCampaign> history;
  for (const char night : nights) {
    CampaignReport report = sound_night(history.size());
    if (night == 'x') report.findings = {finding};
    if (night != '-') report.conditions = {cell};
    history.push_back(past_from(to_json(past_of(report))).value());
  }
  CampaignReport tonight = sound_night(history.size());
  tonight.findings = {finding};
  compare(tonight, history);
  return std::to_string(campaign_counts(tonight).fresh) + " new, " + reports::state_text(tonight.findings.front());
}

TEST(Nights, AFindingThatReturnsAfterCleanNightsIsNews) {
  EXPECT_EQ(state_after(".."), "1 new, new");
  EXPECT_EQ(state_after(".xx"), "0 new, still failing since 2027-01-11");
  EXPECT_EQ(state_after("x.-.."), "1 new, back after 3 clean nights");
  EXPECT_EQ(state_after("x..x"), "0 new, still failing since 2027-01-13");
  EXPECT_EQ(state_after("x-"), "0 new, still failing since 2027-01-10");
}

TEST(Nights, OneThatDidNotRunToItsEndIsAnErrorInJUnit) {
  CampaignReport whole = sound_night(0);
  whole.hunt.emplace();
  EXPECT_NE(render_campaign_junit(whole).find(R"(errors="0")"), std::string::npos);
  CampaignReport cancelled = whole, killed = whole, out_of_disk = whole;
  cancelled.interrupted = true;
  killed.going_on = true;
  out_of_disk.stopped = "It stopped: No space left on device";
  for (const auto& [report, reason] :
       {std::pair(cancelled, "interrupted"), std::pair(killed, "killed"), std::pair(out_of_disk, "No space left")}) {
    const std::string junit = render_campaign_junit(report);
    EXPECT_NE(junit.find(R"(errors="1")"), std::string::npos);
    EXPECT_NE(junit.find(reason, junit.find("<error ")), std::string::npos) << junit;
  }
}

TEST(Nights, AHistoryOfVersion06StillOrdersTheTests) {
  const auto night = past_from(R"({"schema": 1, "name": "kv", "utc": "2027-01-01 02:00:00 UTC", "verdict": "clean",
      "runs": 4, "valid": 4, "new": 0, "known": 0, "unknown": 0, "broken": 0, "seconds": 180, "findings": [],
      "cells": ["kv × register × suite"],
      "marks": {"lease": {"mark": "passed", "passed": {"plain": []}, "failing": [], "out_of_reach": []}}})");
  ASSERT_TRUE(night.ok());
  SuiteCases cases = enumerate_cases(choose_variants({"lease:plain", "slow-clock:plain"}).value(), {});
  ASSERT_EQ(cases.front().test, "lease");
  put_oldest_first(cases, baseline_of({night.value()}));
  EXPECT_EQ(cases.front().test, "slow-clock");
}

}  // namespace
}  // namespace faultline::campaign
