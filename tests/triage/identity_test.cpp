// When two findings are one, in a run, in a tally and across campaigns.
#include <gtest/gtest.h>

#include "adapters/features/campaign/ledger/earlier.hpp"
#include "adapters/features/campaign/ledger/result.hpp"
#include "reports/outcome.hpp"

namespace faultline::campaign {
namespace {

const Finding deposed{.detector = "stale-read", .cause = "deposed-leader"};
const Finding restarted{.detector = "stale-read", .cause = "restarted"};
const Finding panic{.detector = "crashed", .signature = "exited with status 101", .cause = "panic: no entry"};

Finding without_cause(Finding finding) {
  finding.cause.clear();
  return finding;
}

TEST(Identity, FollowsTheCauseAndNotTheClass) {
  const Finding inversion{.detector = "inversion", .cause = "deposed-leader"};
  EXPECT_TRUE(same_finding(deposed, inversion));
  EXPECT_EQ(finding_id("kv", deposed), finding_id("kv", inversion));
  EXPECT_FALSE(same_finding(deposed, restarted));
  EXPECT_NE(finding_id("kv", deposed), finding_id("kv", restarted));
  EXPECT_NE(finding_id("kv", deposed), finding_id("other", deposed));
}

TEST(Identity, AMissingCauseMatchesAnyOfItsClassAndSignature) {
  EXPECT_TRUE(same_finding(without_cause(deposed), restarted));
  EXPECT_TRUE(same_finding(panic, without_cause(panic)));
  EXPECT_FALSE(same_finding(without_cause(deposed), panic));
  EXPECT_FALSE(same_finding({.detector = "crashed", .signature = "exited with status 1"}, panic));
}

TEST(Identity, WhatWasStoredAsNoLegalOrderStillMatchesAlternatingValues) {
  const Finding alternating{.detector = "alternating-values", .cause = "alternating-values"};
  const Finding unexplained{.detector = "no-legal-order", .cause = "no-legal-order"};
  EXPECT_TRUE(same_finding(unexplained, alternating));
  KnownFinding by_cause, by_class, by_new_cause;
  by_cause.causes = by_class.classes = {"no-legal-order"};
  by_new_cause.causes = {"alternating-values"};
  EXPECT_TRUE(by_cause.describes(alternating));
  EXPECT_TRUE(by_class.describes(alternating));
  EXPECT_FALSE(by_new_cause.describes(unexplained));
}

TEST(Identity, ARustPanicThatWasStoredWithTypeParametersStillMatches) {
  const Finding stored{.cause = "panic: no entry in kv::Node<S>::vote (node.rs)"};
  const Finding vote{.cause = "panic: no entry in kv::Node<kv::Disk>::vote (node.rs)"};
  const Finding apply{.cause = "panic: no entry in kv::Node<kv::Disk>::apply (node.rs)"};
  const KnownFinding table{.causes = {stored.cause}};
  EXPECT_TRUE(same_finding(stored, vote));
  EXPECT_TRUE(table.describes(vote));
  EXPECT_FALSE(same_finding(stored, apply));
  EXPECT_FALSE(table.describes(apply));
}

TEST(Identity, ABundleWithAMaskedSecretRecognisesItsFinding) {
  const Finding bundled{.cause = "panic: login ***** refused"};
  EXPECT_TRUE(same_finding(bundled, {.cause = "panic: login tiger refused"}));
  EXPECT_TRUE(same_finding({.cause = "panic: login tiger refused"}, bundled));
  EXPECT_FALSE(same_finding(bundled, {.cause = "panic: login tiger expired"}));
  EXPECT_FALSE(same_finding({.cause = "assertion failed: a * b"}, {.cause = "assertion failed: a + b"}));
}

TEST(Identity, ANameSelectsByCauseBeforeClass) {
  const RunOutcome run{.findings = {deposed, {.detector = "stale-read", .cause = "stale-read"}, panic}};
  for (const auto& [name, cause] : {std::pair("stale-read", "stale-read"), std::pair("crashed", "panic: no entry")}) {
    RunOutcome chosen = run;
    ASSERT_TRUE(keep_findings_named(chosen, name).ok());
    ASSERT_EQ(chosen.findings.size(), 1U);
    EXPECT_EQ(chosen.findings[0].cause, cause);
  }
}

TEST(Known, ANumberMatchesOnlyAsAWhole) {
  EXPECT_FALSE((KnownFinding{.classes = {"crashed"}, .signature = "status 1"}.describes(panic)));
  EXPECT_FALSE((KnownFinding{.classes = {"crashed"}, .signature = "01"}.describes(panic)));
  EXPECT_TRUE((KnownFinding{.classes = {"crashed"}, .signature = "tatus 101"}.describes(panic)));
}

TEST(Known, ACauseAcceptsNoOtherAndNoLoss) {
  const KnownFinding table{.causes = {"deposed-leader"}};
  EXPECT_TRUE(table.describes(deposed));
  EXPECT_FALSE(table.describes(restarted));
  EXPECT_FALSE(table.describes({.detector = "lost-write", .cause = "lost-write: deposed-leader"}));
  EXPECT_FALSE(table.describes(without_cause(panic)));
  EXPECT_FALSE(KnownFinding{.classes = {"stale-read"}}.describes({.detector = "lost-write"}));
}

TEST(Known, AnExpiredTableDoesNotHideAValidOne) {
  const std::vector<KnownFinding> tables{{.scope = {"kv"}, .classes = {"stale-read"}, .until = "2026-01-01"},
                                         {.scope = {"kv"}, .causes = {"restarted"}, .until = "2026-06-01"}};
  EXPECT_TRUE(match_known(tables, {"kv"}, restarted, "2026-06-01").is_accepted);
  const KnownMatch expired = match_known(tables, {"kv"}, deposed, "2026-06-01");
  EXPECT_EQ(expired.table, &tables[0]);
  EXPECT_FALSE(expired.is_accepted);
}

class Tally : public testing::Test {
 protected:
  void add(std::vector<Finding> findings, const std::string& fault = "kill", Options sampled = {},
           const std::string& workload = "register") {
    Record record{.run = std::to_string(100 + records_.size()),
                  .outcome = findings.empty() ? Outcome::valid : Outcome::invalid};
    record.findings = std::move(findings);
    record.faults = {{fault, 1, true}};
    record.planned = {1, "sampled", {{"workload", workload}}, std::move(sampled)};
    add_planned_run(matrix_, record);
    records_.push_back(record_from(to_line(record, true)).value());
  }

  CampaignReport report() const {
    return result_of(matrix_, {{.header = {.began = "2026-06-01"}, .records = records_}}).value().report;
  }
  std::vector<reports::FindingTrend> trends_after(const std::vector<PastCampaign>& earlier) const {
    CampaignReport tonight = report();
    return compare(tonight, earlier);
  }

  Matrix matrix_ = read_matrix("hunt.toml", "hunt.target = \"etcd\"").value();
  std::vector<Record> records_;
};

TEST_F(Tally, ARunIsKnownOnlyIfAllItsFindingsAre) {
  matrix_.known = {{.scope = {"etcd"}, .causes = {"deposed-leader"}, .until = "2027-01-01"}};
  add({deposed});
  EXPECT_EQ(campaign_exit_code(report()), 0);
  add({deposed, restarted});
  EXPECT_EQ(campaign_exit_code(report()), 1);
  EXPECT_EQ(report().findings.at(0).example.cause, "restarted");
  EXPECT_EQ(report().findings.at(1).failed, 2U);
}

TEST_F(Tally, AnOldFindingKeepsItsIdAndTakesOneCause) {
  add({without_cause(deposed)});
  add({deposed, restarted});
  add({restarted});
  add({restarted});
  const std::vector<CampaignFinding> findings = report().findings;
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_EQ(std::tie(findings[0].id, findings[0].example.cause, findings[0].failed),
            std::tuple(finding_id("etcd", without_cause(deposed)), deposed.cause, 2U));
  EXPECT_EQ(std::tie(findings[1].id, findings[1].failed), std::tuple(finding_id("etcd", restarted), 3U));
}

TEST_F(Tally, TheRateIsAmongTheRunsThatCouldShowIt) {
  for (int i = 0; i < 6; ++i) {
    if (i == 1) {
      EXPECT_TRUE(report().findings.at(0).common_settings.empty()) << "one run shares all with itself";
    }
    add({deposed}, "partition", {{"batch", "1"}, {"nodes", "3"}});
    add({}, "partition", {{"batch", "8"}, {"nodes", "3"}});
    add({}, "kill", {{"batch", "8"}, {"nodes", "3"}});
    add({}, "partition", {}, "set");
  }
  const CampaignFinding finding = report().findings.at(0);
  EXPECT_EQ(std::pair(finding.failed, finding.runs), std::pair(6UL, 12UL));
  EXPECT_EQ(finding.common_faults, std::vector<std::string>{"partition"});
  EXPECT_EQ(finding.common_settings, std::vector<std::string>{"batch=1"});
}

TEST_F(Tally, AnAnomalyBesideACrashStaysAFindingAndNamesIt) {
  const auto companions = [&] {
    const std::vector<CampaignFinding> findings = report().findings;
    return findings.at(findings.at(0).example.is_of_nodes() ? 1 : 0).only_with;
  };
  add({deposed, panic});
  EXPECT_EQ(companions(), std::vector{panic.cause});
  add({deposed});
  EXPECT_TRUE(companions().empty());
}

TEST_F(Tally, JUnitHasEveryFindingOfACell) {
  add({deposed, restarted, panic});
  EXPECT_NE(render_campaign_junit(report()).find("tests=\"3\" failures=\"3\""), std::string::npos);
}

TEST_F(Tally, ANightThatDidNotRunTheTargetDoesNotCountAsFreeOfAFinding) {
  using enum reports::FindingTrend::Night;
  add({deposed});
  const PastCampaign with_deposed = past_of(report());
  PastCampaign without_findings = with_deposed;
  without_findings.findings.clear();
  PastCampaign of_other_target = without_findings;
  of_other_target.conditions.at(0).target = "other";
  records_[0].findings = {restarted};
  const auto trends = trends_after({with_deposed, of_other_target, without_findings});
  ASSERT_EQ(trends.size(), 2U);
  EXPECT_EQ(trends[0].cause, restarted.cause);
  EXPECT_EQ(trends[0].nights, (std::vector{not_seen, not_tested, not_seen, seen}));
  EXPECT_EQ(trends[1].cause, deposed.cause);
  EXPECT_EQ(trends[1].nights, (std::vector{seen, not_tested, not_seen, not_seen}));
  const std::vector<PastCampaign> many(40, with_deposed);
  EXPECT_EQ(trends_after(many).at(0).nights.size(), reports::most_nights_shown);
}

TEST_F(Tally, AnEarlierCampaignMatchesByCauseAndOneWithoutCausesByClass) {
  add({deposed});
  PastCampaign past = past_from(to_json(past_of(report()))).value();
  records_[0].findings = {restarted};
  CampaignReport tonight = report();
  compare(tonight, {past});
  EXPECT_EQ(tonight.findings.at(0).state, FindingState::fresh);
  EXPECT_NE(render_campaign_markdown(tonight).find("not seen in 1 run"), std::string::npos);
  past.findings.at(0).example.cause.clear();
  tonight = report();
  compare(tonight, {past});
  EXPECT_EQ(tonight.findings.at(0).state, FindingState::again);
  EXPECT_TRUE(tonight.gone.empty());
}

}  // namespace
}  // namespace faultline::campaign
