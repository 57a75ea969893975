#include "adapters/features/campaign/triage/rules/needed_steps.hpp"

#include "tests/nemesis/suite/toy_cluster.hpp"

namespace faultline::triage {
namespace {

TEST(NeededSteps, AReplayWithoutTheSnapshotOfTheFindingIsNoEvidence) {
  const Schedule round{.episodes = {parse_episode("disruption=kill,length=long,load=silence").value()}};
  composed::ToyCluster found, same, other;
  other.has_status = false;
  const StepNames steps = steps_before(found.play(round.episodes), Instant::max());
  EXPECT_EQ(missing_step(same.play(round.episodes), round, steps), "");
  EXPECT_EQ(missing_step(other.play(round.episodes), round, steps), "no episode brought about return-by-snapshot");
  EXPECT_EQ(missing_step(History(), round, {}), "episode 1 did not end");
}

TEST(NeededSteps, AReplayThatMissesTheTestOfTheFindingIsNoEvidence) {
  using Reach = composed::TestResult::Reach;
  const Schedule round{.episodes = {{.test = "late-vote", .variant = "plain"}, {.test = "lease", .variant = "plain"}}};
  History replay;
  const auto play = [&](const ComposedEpisode& episode, Reach reach) {
    for (Event note : {composed::episode_note(episode, std::chrono::seconds(1)),
                       composed::test_result_note({reach, "n1 did not win"}), composed::episode_end_note()}) {
      note.time = Instant();
      EXPECT_TRUE(replay.append(note).ok());
    }
    return missing_step(replay, round, {});
  };
  EXPECT_EQ(play(round.episodes[0], Reach::reached), "the test lease did not end");
  EXPECT_EQ(play(round.episodes[1], Reach::missed), "the test lease was not reached: n1 did not win");
  EXPECT_EQ(play(round.episodes[1], Reach::reached), "");
}

}  // namespace
}  // namespace faultline::triage
