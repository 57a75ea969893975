// How the situations of Raft's messages steer walks, and how a result tells them.
#include <gtest/gtest.h>

#include "adapters/features/suite/planning/walk_planner.hpp"
#include "reports/raft_situation_lines.hpp"

namespace faultline::campaign {
namespace {

using WalkSteps = std::vector<std::string>;

// Every walk meets one situation, and the first long walk of three nodes also a rare one. Returns how many of the later walks
// begin with its steps.
int count_variations_of_rare_walk(bool has_finding) {
  WalkTally tally;
  WalkPlanner planner({}, tally);
  std::optional<WalkSteps> rare;
  int variations = 0;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const SuiteBatch batch = planner.next(seed);
    SuiteRun run{.messages = MessageSummary()};
    for (const ComposedEpisode& walk : batch.schedule.episodes) {
      EXPECT_TRUE(suite::needs_of(walk).ok()) << to_text(walk);
      const bool is_longer = rare && walk.walk.size() > rare->size();
      variations += is_longer && std::equal(rare->begin(), rare->end(), walk.walk.begin()) ? 1 : 0;
      run.episodes.push_back({.episode = walk, .ended = Instant(), .walk_steps = {{0, Instant()}}});
      WalkSteps& met = run.messages->situations_by_episode.emplace_back(1, "vote-equal-log");
      if (rare || batch.options.at("nodes") != "3" || walk.walk.size() < 8) continue;
      rare.emplace(walk.walk.begin(), walk.walk.end() - 1);
      met.emplace_back("snapshot-matches");
      if (has_finding)
        run.sightings.push_back({{.detector = "crashed", .sentence = "", .time = Instant()}, "0badc0de", {}});
    }
    planner.learn(batch, run);
  }
  return variations;
}

TEST(RareWalks, AWalkThatMetARareSituationIsVariedButDoesNotTakeOver) {
  const int variations = count_variations_of_rare_walk(/*has_finding=*/false);
  EXPECT_GE(variations, 5);
  EXPECT_LE(variations, 15);
}

TEST(RareWalks, AWalkOfARunWithAFindingIsNotRepeated) {
  EXPECT_EQ(count_variations_of_rare_walk(/*has_finding=*/true), 0);
}

TEST(SituationLines, AllFormatsCountTheRowsOfTheTableAndNoOthers) {
  const RaftSituationCounts met{{"vote-rival", 3}, {"snapshot-older", 1}, {"snapshot-again", 0}, {"unknown", 9}};
  const std::string total = std::to_string(raft_situations.size());
  EXPECT_EQ(reports::raft_situations_line(met),
            "The nodes met 2 of " + total + " situations that a Raft node must handle.");
  const Value stored = reports::raft_situations_value(met);
  EXPECT_TRUE(stored.get("met") == Value(2));
  EXPECT_EQ(stored.get("rows").as_list().size(), raft_situations.size());
  const std::string markdown = reports::raft_situations_markdown(met);
  EXPECT_NE(markdown.find("met 2 of " + total), std::string::npos);
  EXPECT_NE(markdown.find("`snapshot-again`"), std::string::npos);
  EXPECT_EQ(markdown.find("`vote-rival`"), std::string::npos);
}

TEST(SituationLines, NothingIsSaidIfNoMessageWasRead) {
  EXPECT_TRUE(reports::raft_situations_value(RaftSituationCounts()).is_null());
  EXPECT_EQ(reports::raft_situations_markdown(RaftSituationCounts()), "");
}

}  // namespace
}  // namespace faultline::campaign
