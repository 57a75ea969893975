// The totals and titles of a hunt or campaign agree with the records of its runs.
#include <gtest/gtest.h>

#include <faultline/rng.hpp>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <string>

#include "adapters/features/campaign/ledger/goal_sums.hpp"
#include "adapters/features/campaign/ledger/result.hpp"
#include "adapters/features/suite/hunt/hunt_state.hpp"
#include "adapters/features/suite/planning/blame.hpp"
#include "history/finding_classes.hpp"
#include "reports/campaign/campaign_lines.hpp"
#include "reports/campaign/campaign_words.hpp"
#include "reports/finding_title.hpp"
#include "reports/words.hpp"
#include "tests/support/stored_verdict.hpp"

namespace faultline::campaign {
namespace {

using reports::finding_title;

Record random_record(Rng& rng) {
  const auto outcome = static_cast<Outcome>(rng.below(4));
  Record record{.run = "run-" + std::to_string(rng.next()), .outcome = outcome};
  if (outcome == Outcome::invalid) record.findings = {{.detector = "stale-read", .cause = "follower"}};
  if (outcome == Outcome::broken) return record;
  record.ok = rng.below(1000);
  record.operations = record.ok + rng.below(100);
  record.leader_changes = 1 + rng.below(9);
  record.goals = {{.name = "model", .attempts = 1, .count = 1, .id = TestGoal::Id::model}};
  const std::uint64_t effective = rng.below(20);
  const Duration slowest = std::chrono::milliseconds(1 + rng.below(5000));
  record.properties = {{.id = "faults", .claim = "F", .count = effective, .attempts = effective + 1},
                       {.id = "failover", .claim = "M", .count = 1, .attempts = 1, .slowest = slowest}};
  return record;
}

TEST(Totals, AreTheSumsOfWhatTheStoredRunsSay) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    Rng rng(seed);
    Matrix matrix =
        read_matrix("m.toml", "name = 'm'\n[matrix]\ntarget = 'etcd'\nnemesis = 'kill'\nseeds = '1..40'").value();
    Attempts stored;
    std::uint64_t ok = 0, operations = 0, effective = 0, faults = 0, failed = 0, finished = 0;
    Duration slowest{};
    for (const RunSpec& run : matrix.runs) {
      Record record = random_record(rng);
      record.index = run.index;
      stored.records.push_back(record_from(to_line(record, true)).value());
      if (record.outcome == Outcome::broken) continue;
      ++finished;
      failed += record.findings.size();
      ok += record.ok;
      operations += record.operations;
      effective += record.properties[0].count;
      faults += record.properties[0].attempts;
      slowest = std::max(slowest, record.properties[1].slowest);
    }
    const CampaignReport report = result_of(matrix, {stored}).value().report;
    const std::string totals = reports::grouped(ok) + " of " + reports::grouped(operations) +
                               " operations succeeded; " + std::to_string(effective) + " of " + std::to_string(faults) +
                               " faults took effect.";
    EXPECT_TRUE(campaign_sentence(report).ends_with(totals)) << campaign_sentence(report) << "\n" << totals;
    EXPECT_EQ(report.properties.at(1).slowest, slowest);
    EXPECT_EQ(report.findings.at(0).failed, failed);
    EXPECT_EQ(report.findings.at(0).runs, finished) << "a run that broke could not have shown it";
  }
}

TEST(Totals, AHuntMustSeeAFailoverSucceedOnlyIfThatHasALimit) {
  Matrix matrix = read_matrix("m.toml", "name = 'm'\n[matrix]\ntarget = 'etcd'\nseeds = '1..1'").value();
  matrix.hunt.emplace();
  for (const Duration limit : {Duration(), Duration(std::chrono::seconds(10))}) {
    GoalSums sums(matrix);
    Record record{.outcome = Outcome::valid};
    record.index = 0;
    record.goals = {{.name = "model", .attempts = 1, .count = 1, .id = TestGoal::Id::model}};
    record.properties = {{.id = "failover", .claim = "M"}};
    sums.add(record);
    record.properties = {{.id = "failover", .claim = "M", .attempts = 1, .limit = limit}};
    sums.add(record);
    EXPECT_EQ(sums.properties(true).at(0).makes_unknown(), limit > Duration());
  }
}

TEST(Totals, AHuntHasOneCountOfLeaderChangesAndCallsTheOtherSituationsLowerBounds) {
  HuntState state;
  state.episodes.lacks = {{"new-leader", ""}, {"replaced-entries", ""}};
  state.episodes.situations = {{"new-leader", 4}, {"replaced-entries", 2}};
  CampaignReport report;
  report.coverage.leader_changes = 36;
  state.amend(report);
  const std::vector<HuntSituation> situations = report.hunt.value_or(HuntSummary()).situations;
  EXPECT_EQ(reports::frequency_text(situations.at(0)), "36 times");
  EXPECT_EQ(reports::frequency_text(situations.at(1)), "at least 2 times");
}

TEST(FindingTitles, EachDocumentedClassHasOneInPlainWords) {
  for (const std::string_view name : class_rows::all | std::views::transform(&FindingClass::name)) {
    const std::string title = finding_title(name == "H:CLASS" ? "H:stale-read" : name, "");
    EXPECT_FALSE(title.starts_with("The history has an anomaly")) << name;
    EXPECT_TRUE(title.front() >= 'A' && title.front() <= 'Z' && title.find(' ') != std::string::npos) << title;
  }
}

TEST(FindingTitles, TheCauseNarrowsTheClassDown) {
  EXPECT_EQ(finding_title("broken-rule", "broken-rule: one-vote, across a restart"),
            "A node voted twice in one term, across a restart");
  EXPECT_EQ(finding_title("inversion", "follower"), "A follower served a stale read");
  EXPECT_EQ(finding_title("diverged", "stalled: a follower never caught up"), "A node never caught up");
  EXPECT_EQ(finding_title("diverged", "diverged: different digests"), "The replicas differ");
  EXPECT_EQ(reports::distinct_title("crashed", "panic: \x1b no entry"), "A node crashed (panic: \\x1b no entry)");
}

TEST(FindingTitles, AFindingThatWasStoredWithoutACauseIsNamedByItsSignature) {
  const CampaignFinding old{
      .example = {.detector = "invariant", .signature = "two leaders in a term", .origin = Origin::nodes}};
  EXPECT_EQ(finding_title(old), "Two nodes led the same term");
}

CampaignReport report_of_hunt(std::vector<Record> records) {
  Matrix matrix = read_matrix("m.toml", "name = 'm'\n[hunt]\ntarget = 'etcd'").value();
  Attempts stored;
  for (Record& record : records) {
    record.run = "run-" + std::to_string(matrix.runs.size());
    record.planned = {1, "episodes", {{"workload", "register"}}};
    add_planned_run(matrix, record);
    stored.records.push_back(record_from(to_line(record, true)).value());
  }
  return result_of(matrix, {stored}).value().report;
}

TEST(Totals, AFaultThatAHuntHasInjectedIsNeitherUntestedNorUnseen) {
  Record record{.outcome = Outcome::valid};
  record.goals = {{TestGoal::Area::fault, "power", 0, 0, "it was never injected"},
                  {TestGoal::Area::fault, "slow-sync", 2, 2},
                  {TestGoal::Area::fault, "partition", 1, 1},
                  {TestGoal::Area::fault, "kill", 73, 73}};
  CampaignReport report = report_of_hunt({record});
  HuntState state;
  state.walks.walks = 1;
  state.amend(report);
  const std::string summary = render_campaign_markdown(report);
  EXPECT_EQ(summary.find("never injected"), std::string::npos);
  EXPECT_EQ(summary.find("a node is killed | not seen"), std::string::npos);
  EXPECT_NE(summary.find("a node is paused | not seen"), std::string::npos);
}

TEST(Totals, ExcusedFailuresTakeOneLine) {
  Record record{.outcome = Outcome::valid};
  record.excused_causes = {"one", "two", "three"};
  const std::string screen = reports::campaign_for_terminal(report_of_hunt({record}), "index.html", {.utf8 = true});
  EXPECT_NE(screen.find("not a finding: 3 kinds"), std::string::npos);
  EXPECT_EQ(screen.find("not a finding"), screen.rfind("not a finding"));
}

TEST(FindingTitles, ACheckThatASymptomBreaksCitesTheListedFinding) {
  const CampaignReport report{
      .findings = {{.example = {.detector = "diverged", .signature = "different digests", .origin = Origin::nodes},
                    .symptoms = {{.detector = "lost-element"}}}}};
  const std::vector<Property> checks = campaign_properties(report);
  EXPECT_EQ(std::ranges::count(checks, std::vector<std::string>{"The replicas differ"}, &Property::findings), 3);
}

TEST(FindingTitles, TheClockIsNamedOnlyIfEachRunHadASkew) {
  Record skewed{.outcome = Outcome::invalid}, plain = skewed;
  skewed.findings = read_findings(R"({"findings":[{"class":"stale-read","cause":"follower","follows_skew":true}]})");
  plain.findings = {{.detector = "stale-read", .cause = "follower"}};
  EXPECT_EQ(finding_title(report_of_hunt({skewed, skewed}).findings.at(0)),
            "A follower served a stale read, after a clock skew");
  EXPECT_EQ(finding_title(report_of_hunt({plain, skewed}).findings.at(0)), "A follower served a stale read");
}

TEST(Harms, FollowFromTheKindOfAFindingWhateverItsWords) {
  const SystemEvent stall{.kind = SystemEvent::Kind::stalled, .nodes = {"n1"}, .what = "x"};
  const SystemEvent invariant{.kind = SystemEvent::Kind::invariant, .what = "x", .failure = FailureKind::lost_term};
  EXPECT_EQ(harm_of(node_findings(History(), {stall}).at(0)), suite::Harm::lag);
  EXPECT_EQ(harm_of(node_findings(History(), {invariant}).at(0)), suite::Harm::lost_term);
  EXPECT_EQ(harm_of(read_findings(R"({"findings":[{"class":"invariant","kind":"two-leaders"}]})").at(0)),
            suite::Harm::two_leaders);
}

}  // namespace
}  // namespace faultline::campaign
