// The scripts of the Raft suite as episodes. tests/subjects/witnesses_test.py plays them on real servers.
#include "nemesis/suite/catalogue.hpp"
#include "toy_cluster.hpp"

namespace faultline::composed {
namespace {

std::vector<ComposedEpisode> all_variants() {
  std::vector<ComposedEpisode> episodes;
  for (const suite::Topic& topic : suite::topics()) {
    for (const suite::Test& test : topic.tests) {
      for (const std::string& variant : test.variants)
        episodes.push_back({.compaction = "snapshot", .test = std::string(test.name), .variant = variant});
    }
  }
  return episodes;
}

TestResult result_of_test(ToyCluster& cluster, const ComposedEpisode& episode) {
  return episode_records(cluster.play({episode})).at(0).test_result.value_or(TestResult{.detail = "no result"});
}

TEST(SuiteScripts, EveryVariantIsReadBackFromItsText) {
  for (const ComposedEpisode& episode : all_variants()) {
    const auto read = parse_episode(to_text(episode));
    ASSERT_TRUE(read.ok()) << read.error().message;
    EXPECT_EQ(read.value(), episode);
  }
}

TEST(SuiteScripts, AnUnknownTestWordOrPartIsRefused) {
  for (const char* text : {"test=figure-9", "test=figure-8,variant=restart", "test=figure-8,variant=backlog-0",
                           "test=figure-8,variant=backlog-1x", "test=figure-8,disruption=kill", "variant=plain"})
    EXPECT_FALSE(parse_episode(text).ok()) << text;
}

TEST(SuiteScripts, TheFaultGroupsOfAVariantFollowFromItsSteps) {
  using Groups = std::vector<std::string>;
  EXPECT_EQ(groups_of(parse_episode("test=old-leader").value()), Groups{"partition"});
  EXPECT_EQ(groups_of(parse_episode("test=old-leader,variant=power").value()), (Groups{"partition", "power"}));
}

TEST(SuiteScripts, ATestIsMissedIfTheNodesTalkPastTheGate) {
  ToyCluster cluster;
  const TestResult result = result_of_test(cluster, {.test = "minority"});
  EXPECT_EQ(result.reach, TestResult::Reach::missed);
  EXPECT_TRUE(result.detail.starts_with("no message of the leader passed the gate")) << result.detail;
}

TEST(SuiteScripts, ATestDoesNotApplyWithoutAStatus) {
  ToyCluster cluster;
  cluster.has_status = false;
  EXPECT_EQ(result_of_test(cluster, {.test = "figure-8"}).reach, TestResult::Reach::inapplicable);
}

TEST(SuiteScripts, AFaultThatCannotBeInjectedMissesTheTestWithItsReason) {
  ToyCluster cluster;
  cluster.shows_heartbeats = true;
  cluster.refused_kind = "kill";
  EXPECT_EQ(result_of_test(cluster, {.test = "synced-write"}).detail,
            "the fault 'kill' could not be injected: refused");
}

TEST(SuiteScripts, AFollowerThatIsStuckAheadOfItsLeaderFailsTheAudit) {
  for (const std::int64_t entries : {0, 100}) {
    ToyCluster cluster;
    cluster.shows_heartbeats = true;
    cluster.overwritten_entries = entries;
    const bool has_passed = episode_records(cluster.play({{.test = "minority"}})).at(0).ended != no_time;
    EXPECT_EQ(has_passed, entries == 0);
  }
}

TEST(SuiteScripts, EveryVariantEndsAndHealsOnAClusterThatItCannotSteer) {
  for (const ComposedEpisode& episode : all_variants()) {
    SCOPED_TRACE(to_text(episode));
    ToyCluster cluster;
    cluster.shows_heartbeats = true;
    const TestResult result = result_of_test(cluster, episode);
    EXPECT_NE(result.detail, "no result");
    EXPECT_FALSE(episode.test == "figure-8" && result.reach == TestResult::Reach::reached);
    EXPECT_EQ(cluster.faults_in_force(), 0U);
  }
}

}  // namespace
}  // namespace faultline::composed
