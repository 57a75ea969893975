// The list of properties decides the exit code, and every format shows it.

#include <gtest/gtest.h>

#include "reports/campaign/campaign_lines.hpp"
#include "reports/campaign/campaign_page.hpp"
#include "reports/campaign_report.hpp"
#include "reports/outcome.hpp"
#include "samples.hpp"
#include "tests/support/stored_verdict.hpp"

#include <algorithm>

namespace faultline {
namespace {

Property failover_met(std::uint64_t times) {
  return {.id = "failover",
          .claim = "A majority fails over",
          .count = times,
          .attempts = times,
          .unit = "time",
          .lack = "no leader was lost"};
}

samples::Sample run_with_property(const Property& property, const char* node = "excused") {
  samples::Sample sample = samples::failed_node(node);
  sample.input.properties = {usual_property("consistency"), property};
  return sample;
}

TEST(Properties, EveryFormatOfARunHasTheClaimAndItsEvidence) {
  const samples::Sample run = run_with_property(failover_met(7));
  EXPECT_EQ(exit_code(run.input), 0);
  for (const std::string& text : {render_terminal(run.input, {.verbose = true}), render_markdown(run.input),
                                  render_html(run.input), render_junit(run.input), render_verdict_json(run.input)}) {
    for (const char* words : {"Operations are linearizable", "A majority fails over", "7 of 7 times", "n2 exited"})
      EXPECT_NE(text.find(words), std::string::npos) << words << " in " << text.substr(0, 40);
  }
}

TEST(Properties, TheTerminalCountsWhatPassedAndNamesWhatWasNotTested) {
  const std::string passed = render_terminal(run_with_property(failover_met(7)).input, {});
  EXPECT_NE(passed.find("passed; --verbose lists them"), std::string::npos) << passed;
  EXPECT_EQ(passed.find("A majority fails over"), std::string::npos) << passed;
  const std::string untested = render_terminal(run_with_property(failover_met(0)).input, {});
  EXPECT_NE(untested.find("\nnot tested: failover (no leader was lost)\n"), std::string::npos) << untested;
}

TEST(Properties, APassHasFiveLinesBeforeItsPathsAndVerboseHasTheRest) {
  samples::Sample run = run_with_property(failover_met(0));
  for (const char* id : {"catch-up", "replicas", "raft"}) {
    Property& untested = run.input.properties.emplace_back(usual_property(id));
    untested.lack = "the nodes are not asked";
    untested.remedy.edit = std::string("add the fields of ") + id;
  }
  RunInfo info = run.input.run.value_or(RunInfo());
  info.versions["program"] = "mykv 1.0";
  info.counters.push_back({"snapshots sent", 3});
  info.remarks.warning = "the disk is nearly full";
  run.input.run = info;
  const std::string text = render_terminal(run.input, {});
  const std::string before_paths = text.substr(0, text.find("report:"));
  EXPECT_EQ(std::ranges::count(before_paths, '\n'), 5) << text;
  EXPECT_TRUE(before_paths.ends_with(
      "warning: the disk is nearly full\n"
      "not tested: failover, lagging followers, diverging replicas, elections; --verbose says why\n"
      "next: to test elections, add the fields of raft\n"))
      << text;
  for (const char* words :
       {"no leader was lost", "add the fields of replicas", "mykv 1.0", "snapshots sent 3", "n2 exited"})
    EXPECT_TRUE(render_terminal(run.input, {.verbose = true}).contains(words)) << words;
}

TEST(Properties, APassWhoseOperationsMostlyFailedSaysSoBeforeItsAdvice) {
  samples::Sample run = run_with_property(failover_met(0));
  run.input.properties.back().remedy.option = "time-limit";
  const std::size_t before = run.history->operation_count();
  while (run.history->operation_count() < 3 * before) run.history->fail(run.history->invoke(99, "read"));
  const std::string text = render_terminal(run.input, {});
  EXPECT_LT(text.find("\noperations: "), text.find("\nnext: ")) << text;
}

TEST(Properties, TheTabOfANightWithoutFindingsIsNotCalledOtherFindings) {
  CampaignReport night{.cells = {{.runs = 9, .valid = 9}}};
  night.known_unseen.push_back({.target = "etcd"});
  const std::string page = reports::render_campaign_page(night, {});
  EXPECT_TRUE(page.contains(">Not seen this time<"));
  EXPECT_FALSE(page.contains("Other findings"));
}

TEST(Properties, TheTerminalGivesTheReasonOfAnUnknownResultOnce) {
  Property property = failover_met(0);
  property.is_required = true;
  const std::string text = render_terminal(run_with_property(property).input, {});
  ASSERT_NE(text.find("no leader was lost"), std::string::npos) << text;
  EXPECT_EQ(text.find("no leader was lost"), text.rfind("no leader was lost")) << text;
}

TEST(Properties, ADeploymentThatPassedSaysOnlyWhatWasTested) {
  samples::Sample run = run_with_property({.id = "command", .claim = "The command succeeds", .count = 1});
  run.input.properties.push_back({.id = "voters", .count = 1, .evidence = "3 of 3 voters"});
  run.input.properties.push_back({.id = "replicas", .lack = "they were not compared"});
  run.input.properties.push_back(
      {.id = "outage", .slowest = std::chrono::milliseconds(207), .lack = "it has no limit"});
  EXPECT_EQ(headline(run.input), "✓ The cluster survived the command");
  EXPECT_TRUE(contradiction(run.input).starts_with("3 of 3 voters; longest outage 207 ms. No wrong answer"))
      << contradiction(run.input);
}

TEST(Properties, OneWithoutEvidenceMakesARunUnknownOnlyIfItIsRequired) {
  Property property = failover_met(0);
  EXPECT_EQ(exit_code(run_with_property(property).input), 0);
  property.is_required = true;
  const RunOutcome outcome = outcome_of(run_with_property(property).input);
  EXPECT_EQ(exit_code(outcome), 2);
  EXPECT_NE(outcome.unknown_reason.find("no leader was lost"), std::string::npos);
}

TEST(Properties, AFindingBreaksItsPropertyWhateverTheEvidence) {
  const Property crashes{.id = "crashes", .claim = "No node crashes", .count = 3};
  EXPECT_NE(render_terminal(run_with_property(crashes, "crashed").input, {.verbose = true}).find("✗ No node crashes"),
            std::string::npos);
}

TEST(Properties, AHuntAddsUpTheEvidenceButNoRunMakesUpForAnothersDoubt) {
  CampaignReport hunt{.cells = {{.runs = 9, .valid = 8, .unknown = 1}}, .hunt = HuntSummary()};
  hunt.coverage.faults["kill"] = {9, 9};
  const auto add_stored = [&](const Property& property) {
    for (const Property& stored : read_properties(render_verdict_json(run_with_property(property).input)))
      add_property(hunt.properties, stored);
  };
  for (const std::uint64_t times : {0U, 3U, 4U}) add_stored(failover_met(times));
  EXPECT_EQ(campaign_exit_code(hunt), 0);
  for (const std::string& text :
       {reports::campaign_for_terminal(hunt, "", {.verbose = true}), render_campaign_markdown(hunt),
        reports::render_campaign_page(hunt, {}), render_campaign_junit(hunt)})
    EXPECT_NE(text.find("7 of 7 times"), std::string::npos) << text.substr(0, 40);

  Property doubtful = failover_met(1);
  doubtful.doubt = "every request hung";
  add_stored(doubtful);
  add_stored(failover_met(100));
  EXPECT_EQ(campaign_exit_code(hunt), 2);
}

}  // namespace
}  // namespace faultline
