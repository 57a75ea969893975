// Walks as episodes. tests/subjects/walks_test.py plays them on real servers.
#include "nemesis/episode_words.hpp"
#include "nemesis/suite/walks/walk_sampler.hpp"
#include "toy_cluster.hpp"

namespace faultline::composed {
namespace {

// It lacks the steps that need this fault group.
suite::WalkSampler sampler_without(const std::string& group, std::uint64_t seed) {
  suite::WalkSpace space;
  for (const suite::StepKind& kind : suite::step_kinds()) {
    if (!suite::needs_of(kind).groups.contains(group)) space.steps.insert(kind.name);
  }
  suite::WalkSampler sampler;
  sampler.use(space, seed);
  return sampler;
}

EpisodeRecord record_of_walk(const ComposedEpisode& walk) {
  ToyCluster cluster;
  cluster.shows_heartbeats = cluster.shows_replies = cluster.has_digests = true;
  EpisodeRecord record = episode_records(cluster.play({walk})).at(0);
  EXPECT_EQ(cluster.faults_in_force(), 0U) << to_text(walk);
  EXPECT_NE(record.ended, no_time) << to_text(walk);
  return record;
}

std::string story_of_walk(const char* text) {
  std::string story;
  for (const TestStep& step : record_of_walk(parse_episode(text).value()).test_steps) story += step.text + " ";
  return story;
}

TEST(Walks, SampledOnesUseEveryStepEndWithADemandAndAreReadBackFromTheirText) {
  suite::WalkSampler sampler = sampler_without("", 1);
  std::set<std::string_view> used;
  for (int n = 0; n < 300; ++n) {
    ComposedEpisode walk{.test = n % 10 == 0 ? "figure-8" : ""};
    walk.walk = walk.test.empty() ? sampler.sample_walk() : sampler.sample_insertion(suite::script_of(walk).size());
    if (n % 30 == 1) walk.walk = sampler.sample_clock_walk();
    const auto read = parse_episode(to_text(walk));
    ASSERT_TRUE(read.ok()) << read.error().message;
    EXPECT_EQ(read.value(), walk);
    EXPECT_TRUE(walk.walk.back().starts_with("progress-without") || walk.walk.back() == "each-leads");
    for (const std::string& step : walk.walk) used.insert(suite::parse_step(step).value().kind->name);
  }
  for (const suite::StepKind& kind : suite::step_kinds()) EXPECT_TRUE(used.contains(kind.name)) << kind.name;
}

TEST(Walks, NoneHasAFaultThatTheSystemDoesNotTake) {
  for (const char* group : {"kill", "power", "disk", "membership", "transfer", "pause"}) {
    suite::WalkSampler sampler = sampler_without(group, 2);
    for (int n = 0; n < 30; ++n)
      EXPECT_EQ(std::ranges::count(groups_of({.walk = sampler.sample_walk()}), group), 0) << group;
  }
}

TEST(Walks, AMistakeInOneIsRefusedWithItsReason) {
  const std::map<std::string, std::string> reasons{{"walk=isolat:leader", "isolate"},
                                                   {"walk=isolate", "isolate:NODE"},
                                                   {"walk=isolate:n1", "partner"},
                                                   {"walk=wait:0", "from 1 to 500"},
                                                   {"walk=heal++heal", "step of a walk"},
                                                   {"walk=script:3", "needs a test"},
                                                   {"walk=progress-without:other+heal", "no step can follow"},
                                                   {"walk=heal,disruption=kill", "no effect"}};
  for (const auto& [text, reason] : reasons) {
    const auto read = parse_episode(text);
    ASSERT_FALSE(read.ok()) << text;
    EXPECT_NE(read.error().to_string().find(reason), std::string::npos) << read.error().to_string();
  }
}

TEST(Walks, ADeposedLeaderBecomesTheOtherFollower) {
  EXPECT_EQ(story_of_walk("walk=kill:leader+wait:2+start:other+isolate:leader+isolate:partner"),
            "n2 leads term 1. n2 is killed. n2 runs again. n1 is cut off. n3 is cut off. ");
}

TEST(Walks, AStepThatCannotBeTakenIsNotCountedAndTheNextOneFollows) {
  // No election comes of the gate's orders here, the spare node never joins, and a dead node cannot be paused.
  const EpisodeRecord record =
      record_of_walk(parse_episode("walk=candidate-without:leader+isolate:spare+kill:other+pause:other+heal").value());
  std::vector<std::size_t> taken;
  for (const auto& [index, time] : record.walk_steps) taken.push_back(index);
  EXPECT_EQ(taken, (std::vector<std::size_t>{2, 4}));
}

TEST(Walks, AnInsertedStepComesWithinTheScript) {
  EXPECT_TRUE(
      story_of_walk("test=lone-write,walk=script:2+restart:other+script-rest")
          .starts_with("n2 leads term 1. All links are cut. n1 is killed. n1 runs again. n2 is sent one write."));
}

// Shrinking and users make lists that the grammar would not.
TEST(Walks, AnyListOfStepsEndsWithItsFaultsHealed) {
  const auto kinds = suite::step_kinds();
  const std::array tests{"late-append", "synced-write", "stale-tail", "forgotten-vote", "failed-write"};
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    Rng rng(seed);
    ComposedEpisode walk{.compaction = "snapshot", .test = rng.pick(tests)};
    for (int n = 0; n < 8; ++n) {
      const suite::StepKind& kind = rng.pick(kinds);
      if (seed % 2 == 0) walk.walk.emplace_back("script:2");
      walk.walk.push_back(suite::spelling_of({&kind, static_cast<suite::Role>(rng.below(4)), 2}));
      if (kind.ends_walk()) break;
    }
    EXPECT_TRUE(record_of_walk(walk).test_result.has_value());
  }
}

TEST(Walks, OneIsToldInWords) {
  EXPECT_EQ(episode_sentence(parse_episode("walk=write:leader:1+lag:other:3,restart=kill").value()),
            "the leader is sent 1 write, then the other follower misses exactly 3 writes, then all nodes restart");
}

TEST(SuiteScripts, ACrashComesAtEachFileCallUntilOneIsNotMade) {
  const std::string story = story_of_walk("test=crash-point,variant=compaction,compaction=snapshot");
  for (const int call : {1, 2, 3, 4, 5})
    EXPECT_EQ(story.find("killed at its file call " + std::to_string(call)) != story.npos, call <= 4) << story;
}

TEST(Walks, EachWayToLosePowerIsRecordedWithItsNodes) {
  for (const auto& [walk, nodes] : {std::pair("walk=tear:other", 1U), std::pair("walk=cut-power:other", 1U),
                                    std::pair("walk=power-cycle-all", 3U)}) {
    std::size_t powerless = 0;
    for (const TestStep& step : record_of_walk(parse_episode(walk).value()).test_steps) {
      if (step.change && step.change->kind == StepChange::Kind::power_loss) powerless += step.change->nodes.size();
    }
    EXPECT_EQ(powerless, nodes) << walk;
  }
}

}  // namespace
}  // namespace faultline::composed
