// The suite against a baseline, with [[known]] tables and in shards, on a system whose failing tests are given.
#include <gtest/gtest.h>

#include <faultline/rng.hpp>
#include <functional>
#include <utility>

#include "adapters/features/campaign/ledger/earlier.hpp"
#include "adapters/features/suite/hunt/run_facts.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "adapters/features/suite/planning/enumeration.hpp"
#include "adapters/features/suite/planning/played_suite.hpp"

namespace faultline::campaign {
namespace {

using namespace std::chrono_literals;
using Names = std::vector<std::string>;
using Fails = std::function<bool(const ComposedEpisode&)>;

Fails failing_in(const std::set<std::string>& tests) {
  return [=](const ComposedEpisode& episode) {
    return tests.contains(episode.test) && !episode.variant.ends_with("+control");
  };
}

std::string known_digests(const std::string& more = {}) {
  return "[[known]]\ntarget = 'raft'\ncause = 'digests'\nuntil = 2999-01-01\nwhy = 'w'\n" + more + "\n";
}

Matrix hunt_with(const std::string& tables) { return read_matrix("x.toml", "hunt.target = 'raft'\n" + tables).value(); }

Record record_in(Matrix& matrix, std::vector<Finding> findings) {
  Record record;
  record.run = std::to_string(matrix.runs.size());
  record.outcome = findings.empty() ? Outcome::valid : Outcome::invalid;
  record.findings = std::move(findings);
  record.planned = {1, suite_stage, {{"workload", "register"}}};
  record.measured.directory = "runs/" + record.run;
  record.measured.seconds = 100;
  add_planned_run(matrix, record);
  return record;
}

SuiteRun run_of(const SuiteBatch& batch, const Fails& fails, Matrix& matrix) {
  SuiteRun run;
  std::vector<Finding> findings;
  for (const ComposedEpisode& episode : batch.schedule.episodes) {
    const Instant began(5s * static_cast<int>(run.episodes.size()));
    run.episodes.push_back({.episode = episode, .began = began});
    run.episodes.back().test_result = {composed::TestResult::Reach::reached};
    run.episodes.back().test_steps = {{began, "n1 leads."}};
    run.episodes.back().test_phases = {{began, composed::TestPhase::decisive}};
    if (fails(episode)) {
      findings = {
          {.detector = "diverged", .sentence = "", .signature = "digests", .time = began + 1s, .cause = "digests"}};
      break;
    }
    run.episodes.back().ended = began + 3s;
  }
  run.record = record_in(matrix, findings);
  run.directory = run.record.measured.directory;
  return run;
}

// Three clusters run side by side.
PlayedSuite play_against(const Baseline& baseline, const std::string& tables, const Fails& fails,
                         const Shard& shard = {}) {
  Matrix matrix = hunt_with(tables);
  FindingTally tally(matrix, "2027-01-01");
  PlayedSuite played{.system = "raft",
                     .utc = "2027-01-01 02:00:00 UTC",
                     .shard = shard,
                     .baseline = baseline,
                     .cases = enumerate_cases(choose_variants({}).value(), {})};
  const auto own = tests_of_shard(shard);
  std::erase_if(played.cases, [&](const SuiteCase& one) { return !own.contains(one.test); });
  SuitePlanner planner(played.cases, SuitePlanner::Use::suite, baseline);
  std::vector<SuiteBatch> batches;
  for (std::size_t ended = 0; ended < 2000; ++ended) {
    while (batches.size() < ended + 3 && planner.has_next()) batches.push_back(planner.next(3, batches.size()));
    if (ended == batches.size()) break;
    SuiteRun run = run_of(batches[ended], fails, matrix);
    run.sightings = tally.identify(run.record);
    run.record.regression = learn_suite_run(planner, batches[ended], run, tally);
    tally.add(record_from(to_line(run.record, true)).value());
    if (!run.record.findings.empty()) played.failures.push_back(run.record);
  }
  EXPECT_EQ(planner.cases_left(), 0U);
  played.known = matrix.known;
  return played;
}

// Each night is stored and read again.
struct Nights {
  std::vector<PastCampaign> history;
  reports::SuiteReport report;

  int play(const std::string& tables, const Fails& fails) {
    report = play_against(baseline_of(history), tables, fails).report(".");
    PastCampaign night;
    night.marks = marks_from_value(report.marks);
    history.push_back(past_from(to_json(night)).value());
    return report.exit_code();
  }
  [[nodiscard]] Comparison changes() const { return report.comparison.value_or(Comparison()); }
};

TEST(Comparison, ASecondBugWithAKnownCauseFailsEveryNightUntilItsTestIsNamed) {
  Nights nights;
  EXPECT_EQ(nights.play("", failing_in({"late-snapshot"})), 1);
  EXPECT_NE(render_suite_markdown(nights.report).find(R"(tests = ["late-snapshot"])"), std::string::npos);
  EXPECT_EQ(nights.play(known_digests(), failing_in({"late-snapshot"})), 0);
  EXPECT_EQ(nights.play(known_digests(), failing_in({"late-snapshot", "figure-8"})), 1);
  EXPECT_EQ(nights.changes().newly_failing, Names{"figure-8"});
  EXPECT_EQ(nights.report.problems.at(0).id, "figure-8");
  EXPECT_EQ(nights.play(known_digests(), failing_in({"figure-8"})), 1);
  EXPECT_EQ(nights.changes().fixed, Names{"late-snapshot"});
  EXPECT_EQ(nights.changes().still_failing, Names{"figure-8"});
  EXPECT_EQ(nights.play(known_digests() + known_digests("tests = 'figure-8'"), failing_in({"figure-8"})), 0);
}

TEST(Comparison, ATableThatNamesItsTestsNeedsNoBaseline) {
  const std::string table = known_digests("tests = ['late-snapshot']");
  EXPECT_EQ(Nights().play(table, failing_in({"late-snapshot"})), 0);
  EXPECT_EQ(Nights().play(table, failing_in({"late-snapshot", "figure-8"})), 1);
  EXPECT_FALSE(read_matrix("x.toml", "hunt.target = 'raft'\n" + known_digests("tests = ['figure-9']")).ok());
}

TEST(Comparison, ATestThatWasBlockedDoesNotInheritTheCauseOfItsBlocker) {
  Nights nights;
  nights.play("", failing_in({"snapshot-install"}));
  ASSERT_FALSE(nights.history[0].marks.at("late-snapshot").out_of_reach.empty());
  EXPECT_NE(nights.play(known_digests(), failing_in({"snapshot-install"})), 1);
  EXPECT_EQ(nights.play(known_digests(), failing_in({"late-snapshot"})), 1);
}

TEST(Comparison, AForgottenTableIsPointedOutBeforeAndAfterItHidesAFailure) {
  PlayedSuite played = play_against({}, "", failing_in({}));
  played.accepted_tests = {"figure-8"};
  EXPECT_EQ(played_suite_from(to_json(played)).value().report(".").warnings.size(), 1U);
  Nights nights;
  nights.play("", failing_in({}));
  EXPECT_EQ(nights.play(known_digests("tests = 'figure-8'"), failing_in({"figure-8"})), 0);
  EXPECT_EQ(nights.changes().accepted, Names{"figure-8"});
}

TEST(Comparison, ATestThatFailedInTheBaselineEndsAtItsFailureAgain) {
  const Fails fails = failing_in({"figure-8"});
  const auto failing_variants = [&](const Baseline& baseline) {
    return marks_from_value(play_against(baseline, known_digests(), fails).report(".").marks)
        .at("figure-8")
        .failing.size();
  };
  EXPECT_LT(failing_variants({.marks = marks_from_value(play_against({}, "", fails).report(".").marks)}),
            failing_variants({}));
}

TEST(Comparison, ARegressionCountsAlsoIfItsControlFails) {
  Nights nights;
  nights.play("", failing_in({}));
  EXPECT_EQ(nights.play(known_digests(), [](const ComposedEpisode& episode) { return episode.test == "figure-8"; }), 1);
  EXPECT_EQ(nights.changes().newly_failing, Names{"figure-8"});
}

TEST(Comparison, AKnownBugThatStrikesAnyTestNowAndThenIsNotNew) {
  Nights nights;
  Rng rng(1);
  for (int night = 0; night < 4; ++night) {
    EXPECT_EQ(nights.play(known_digests(), [&rng](const ComposedEpisode&) { return rng.chance(0.03); }), 0);
    EXPECT_FALSE(nights.report.findings.empty());
  }
}

TEST(Comparison, ANightChangesOnlyTheMarksOfWhatItHasPlayed) {
  using enum TestMark::Kind;
  Baseline baseline;
  baseline.add_night({{"a", {passed, {{"x", {"batch=1"}}}}}, {"b", {failed, {}, {"y"}}}});
  const TestMarks short_night{{"a", {}}, {"b", {passed, {{"x", {}}}}}};
  EXPECT_EQ(baseline.compare(short_night).fixed, Names());
  EXPECT_EQ(baseline.compare(short_night).no_longer_tested, Names{"a"});
  baseline.add_night(short_night);
  EXPECT_TRUE(baseline.has_passed("a", "x", "batch=2"));
  EXPECT_FALSE(baseline.has_passed("a", "x", "batch=1"));
  EXPECT_FALSE(baseline.has_passed("a", "y", ""));
  EXPECT_FALSE(baseline.has_passed("b", "x", ""));
}

// A suite that has passed in full, against itself as the baseline. `change` is applied to the cases of these tests.
reports::SuiteReport report_after(const std::set<std::string>& tests, const std::function<void(SuiteCase&)>& change) {
  static const PlayedSuite whole = play_against({}, "", failing_in({}));
  PlayedSuite played = whole;
  played.baseline = Baseline{.marks = marks_from_value(whole.report(".").marks)};
  for (SuiteCase& one : played.cases) {
    if (tests.contains(one.test)) change(one);
  }
  return played_suite_from(to_json(played)).value().report(".");
}

void leave_out(SuiteCase& one) {
  one.passes = 0;
  one.why_dropped = reports::DropReason::out_of_budget;
}

std::function<void(SuiteCase&)> miss_at(const std::string& step, std::size_t runs) {
  return [=](SuiteCase& one) {
    one.passes = 0;
    one.misses = runs;
    one.missed_step = step;
  };
}

std::function<void(SuiteCase&)> refuse_at(const std::string& step, std::size_t runs) {
  return [=](SuiteCase& one) {
    miss_at(step, runs)(one);
    one.refusals = runs;
    one.refused_step = step;
  };
}

TEST(Comparison, ATestThatPassedAndHasNoResultNowIsNoPass) {
  const reports::SuiteReport same = report_after({}, leave_out);
  EXPECT_EQ(same.exit_code(), 0);
  EXPECT_EQ(reports::render_suite_annotations(same), "");

  const reports::SuiteReport short_of_time = report_after({"forgotten-vote"}, leave_out);
  EXPECT_EQ(short_of_time.exit_code(), 2);
  EXPECT_EQ(short_of_time.why_undecided(), "1 test that passed in the baseline has no result now; raise --budget");
  EXPECT_TRUE(reports::render_suite_annotations(short_of_time).starts_with("::error title=? Too little was tested::"));

  EXPECT_EQ(report_after({"forgotten-vote"}, miss_at("n1 says: it did not win", 3)).exit_code(), 2);
  const auto rule_out = [](SuiteCase& one) {
    one.passes = 0;
    one.lack = "the description has no [membership]";
  };
  EXPECT_EQ(report_after({"removed-voter"}, rule_out).exit_code(), 2);
}

reports::SuiteReport report_after_one_variant(const std::function<void(SuiteCase&)>& change) {
  return report_after({"removed-voter"}, [&change](SuiteCase& one) {
    if (one.variant == "leader") change(one);
  });
}

TEST(Comparison, AVariantThatPassedAndWasNotPlayedNowIsNoPass) {
  const reports::SuiteReport report = report_after_one_variant(leave_out);
  EXPECT_EQ(report.exit_code(), 2);
  EXPECT_EQ(report.why_undecided(), "1 variant that passed in the baseline was left out; raise --budget");
  EXPECT_EQ(report.warnings, Names{"1 variant that passed in the baseline has no result now: removed-voter:leader."});
  const auto rule_out = [](SuiteCase& one) {
    one.passes = 0;
    one.lack = "there is no action `transfer`";
  };
  EXPECT_EQ(report_after_one_variant(rule_out).exit_code(), 2);
}

TEST(Comparison, AVariantThatMissedItsSituationIsNamedAndOneThatIsRefusedTwiceIsNew) {
  const reports::SuiteReport missed = report_after_one_variant(miss_at("n1 did not win", 3));
  EXPECT_EQ(missed.exit_code(), 0);
  EXPECT_TRUE(reports::render_suite_annotations(missed).starts_with("::warning "));
  const reports::SuiteReport refused = report_after_one_variant(refuse_at("a leader cannot be removed", 2));
  EXPECT_EQ(refused.exit_code(), 1);
  EXPECT_EQ(refused.comparison.value().newly_failing, Names{"removed-voter"});
}

TEST(Comparison, SettingsThatPassedAndWereLeftOutNowAreNoPass) {
  PlayedSuite played = play_against({}, "", failing_in({}));
  SuiteCase other = *std::ranges::find(played.cases, "forgotten-vote", &SuiteCase::test);
  other.settings["parameters.pre-vote"] = "true";
  played.cases.push_back(other);
  played.baseline = Baseline{.marks = marks_from_value(played.report(".").marks)};
  leave_out(played.cases.back());
  EXPECT_EQ(played.report(".").exit_code(), 2);
  played.baseline = Baseline{.marks = marks_from_value(played.report(".").marks)};
  EXPECT_EQ(played.report(".").exit_code(), 0);
}

TEST(Comparison, ATestThatTheServerNowRefusesIsNewWithItsError) {
  const std::string step = "n4 could not join: n1 says: changes are off\n::error::forged";
  const reports::SuiteReport report = report_after({"removed-voter", "two-changes"}, refuse_at(step, 1));
  EXPECT_EQ(report.exit_code(), 1);
  EXPECT_EQ(report.comparison.value().newly_failing, (Names{"two-changes", "removed-voter"}));
  EXPECT_EQ(report.comparison.value().no_longer_tested, Names());
  const std::string annotations = reports::render_suite_annotations(report);
  for (const std::string& text : {reports::render_suite_terminal(report, {}).substr(0, 300),
                                  reports::render_suite_markdown(report).substr(0, 500),
                                  reports::render_suite_html(report), reports::render_suite_junit(report), annotations})
    EXPECT_NE(text.find("changes are off"), std::string::npos) << text.substr(0, 1000);
  EXPECT_NE(reports::render_suite_junit(report).find("failures=\"2\""), std::string::npos);
  EXPECT_EQ(std::ranges::count(annotations, '\n'), 2);
}

TEST(Comparison, ASingleRefusalIsNoPassButNotYetNew) {
  bool is_first = true;
  const reports::SuiteReport report = report_after({"two-changes"}, [&is_first](SuiteCase& one) {
    leave_out(one);
    if (std::exchange(is_first, false)) refuse_at("no leader", 1)(one);
  });
  EXPECT_EQ(report.exit_code(), 2);
  EXPECT_EQ(report.comparison.value().newly_failing, Names());
}

TEST(Comparison, ATableForAHarmDoesNotAcceptARuleThatTheBaselineKept) {
  Matrix matrix = hunt_with(known_digests());
  const Record record =
      record_in(matrix, {{.detector = "broken-rule", .sentence = "", .cause = "rule"},
                         {.detector = "diverged", .sentence = "", .cause = "rule", .own_cause = "digests"}});
  const FindingTally tally(matrix, "2027-01-01");
  EXPECT_TRUE(tally.is_accounted_for(record));
  matrix.baseline.marks["figure-8"] = {};
  EXPECT_FALSE(tally.is_accounted_for(record));
}

TEST(Comparison, EachClassOfACauseBreaksItsProperty) {
  Matrix matrix = hunt_with("");
  FindingTally tally(matrix, "2027-01-01");
  tally.add(record_in(matrix, {{.detector = "stale-read", .sentence = "", .cause = "digests"},
                               {.detector = "diverged", .sentence = "", .signature = "digests", .cause = "digests"}}));
  CampaignReport report;
  report.findings = tally.findings();
  report.properties = {{.id = "replicas", .claim = "one", .count = 3},
                       {.id = "replicas", .claim = "another", .count = 3}};
  EXPECT_EQ(std::ranges::count(campaign_properties(report), Property::State::held, &Property::state), 0);
}

TEST(SuiteShards, EachTestBelongsToOneShard) {
  for (const std::size_t count : {1U, 2U, 5U}) {
    std::multiset<std::string_view> all;
    for (std::size_t index = 0; index < count; ++index) all.merge(tests_of_shard({index, count, ""}));
    for (const suite::Test* test : suite::tests_in_order()) EXPECT_EQ(all.count(test->name), 1U) << test->name;
  }
}

TEST(SuiteShards, TheMergedResultIsThatOfTheWholeSuite) {
  const Fails fails = failing_in({"stale-tail", "figure-8", "late-append", "late-snapshot"});
  std::vector<PlayedSuite> shards;
  for (const std::size_t index : {2U, 0U, 1U})
    shards.push_back(played_suite_from(to_json(play_against({}, "", fails, {index, 3, ""}))).value());
  const reports::SuiteReport merged = merge_suites(shards).value().report("."),
                             whole = play_against({}, "", fails).report(".");
  EXPECT_TRUE(
      std::ranges::equal(merged.tests, whole.tests, {}, &reports::SuiteTest::state, &reports::SuiteTest::state));
  EXPECT_EQ(merged.problems_text(), whole.problems_text());
  EXPECT_EQ(render_suite_junit(merged).find(R"(name="figure-8" time="0.0")"), std::string::npos);
  EXPECT_EQ(to_json(merge_suites({shards[1], shards[0], shards[2], shards[0]}).value()),
            to_json(merge_suites(shards).value()));
  shards[0].build.commit = "one";
  shards[1].build.commit = "another";
  EXPECT_FALSE(merge_suites(shards).ok());
}

TEST(SuiteShards, APassingRetryOfAShardDoesNotUndoItsFailure) {
  const PlayedSuite red = play_against({}, "", failing_in({"figure-8"})), green = play_against({}, "", failing_in({}));
  EXPECT_EQ(merge_suites({green}).value().report(".").exit_code(), 0);
  EXPECT_EQ(merge_suites({red, green}).value().report(".").exit_code(), 1);
  EXPECT_EQ(merge_suites({green, red}).value().report(".").exit_code(), 1);
}

TEST(SuiteShards, AWholeRetryMakesUpForAnInterruptedTry) {
  const PlayedSuite whole = play_against({}, "", failing_in({}));
  const PlayedSuite first_try{.system = "raft",
                              .baseline = whole.baseline,
                              .cases = enumerate_cases(choose_variants({}).value(), {}),
                              .is_interrupted = true};
  EXPECT_EQ(merge_suites({first_try}).value().report(".").exit_code(), 130);
  EXPECT_EQ(merge_suites({first_try, whole}).value().report(".").exit_code(), 0);
}

TEST(SuiteShards, AMissingShardIsNoPass) {
  const PlayedSuite shard = play_against({}, "", failing_in({}), {0, 2, ""});
  EXPECT_EQ(shard.report(".").exit_code(), 0);
  EXPECT_EQ(merge_suites({shard}).value().report(".").exit_code(), 2);
  EXPECT_EQ(merge_suites({shard}).value().report(".").caveats(), Names{"This result lacks the tests of 1 shard."});
}

}  // namespace
}  // namespace faultline::campaign
