#include "adapters/features/campaign/triage/rules/episode_shrinker.hpp"

#include <gtest/gtest.h>

#include "nemesis/suite/episodes/sampler.hpp"
#include "tests/nemesis/suite/options.hpp"

namespace faultline::triage {
namespace {

// A system that fails in the nth episode of a run that has a backlog and a restart.
PlayEpisodes failing_in(std::size_t nth) {
  return [nth](const Episodes& episodes, std::size_t rounds) {
    EpisodeTrial trial;
    for (std::size_t n = 0, hits = 0; n < rounds * episodes.size() && !trial.has_recurred; ++n) {
      const ComposedEpisode& episode = trial.played.emplace_back(episodes[n % episodes.size()]);
      if (episode.backlog != ComposedEpisode::Backlog::absent && episode.restart != ComposedEpisode::Restart::absent)
        ++hits;
      trial.has_recurred = hits == nth;
    }
    return trial;
  };
}

Episodes failing_episode(std::uint64_t seed) {
  return composed::sample_composed(composed::options_with(seed, "disruption=hold,backlog=few,restart=kill"), 1, {});
}

TEST(EpisodeShrinker, LeavesExactlyThePartsThatTheBugNeeds) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const ShrunkEpisodes shrunk = shrink_episodes(failing_episode(seed), failing_in(1 + seed % 7));
    std::vector<std::string> needed;
    for (const auto& [part, tries] : shrunk.dependence.needed) needed.push_back(part);
    EXPECT_EQ(needed, (std::vector<std::string>{"backlog=few", "disruption=hold", "restart=kill"})) << seed;
    EXPECT_EQ(plainer_episodes(shrunk.episodes.at(0)).size(), 3U);
    EXPECT_TRUE(shrunk.is_minimal);
  }
}

using WalkSteps = std::vector<std::string>;

// A system that fails once its cluster has seen these steps in order, within one walk or, if it remembers, in several.
ShrunkEpisodes shrunk_walk(const WalkSteps& steps, const WalkSteps& cause, bool remembers) {
  const ScreenEpisodes screen = [&](const Episodes& walks) {
    EpisodeTrial trial;
    for (std::size_t n = 0, seen = 0; n < walks.size() && !trial.has_recurred; ++n) {
      if (!remembers) seen = 0;
      for (const std::string& step : trial.played.emplace_back(walks[n]).walk)
        seen += seen < cause.size() && step == cause[seen] ? 1 : 0;
      trial.has_recurred = seen == cause.size();
    }
    return trial;
  };
  return shrink_episodes({{.walk = steps}}, [&](const Episodes& walks, std::size_t) { return screen(walks); }, screen);
}

TEST(EpisodeShrinker, LeavesExactlyTheStepsOfAWalkThatTheBugNeeds) {
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    Rng rng(seed);
    WalkSteps steps, cause;
    for (std::int64_t left = rng.between(1, 20); left > 0; --left) {
      steps.push_back("wait:" + std::to_string(rng.between(1, 6)));
      if (rng.chance(0.2) || (left == 1 && cause.empty())) cause.push_back(steps.back());
    }
    const ShrunkEpisodes shrunk = shrunk_walk(steps, cause, /*remembers=*/false);
    EXPECT_EQ(shrunk.episodes.at(0).walk, cause) << seed;
    EXPECT_TRUE(shrunk.is_minimal);
  }
}

TEST(EpisodeShrinker, TakesNoWalkThatFailedOnlyByWhatAnotherHadLeft) {
  const WalkSteps cause{"silence", "heal"};
  const WalkSteps left =
      shrunk_walk({"silence", "read", "drop", "heal"}, cause, /*remembers=*/true).episodes.at(0).walk;
  for (const std::string& step : cause) EXPECT_EQ(std::ranges::count(left, step), 1);
}

TEST(EpisodeShrinker, FindsTheEpisodeBeforeThoseInWhichTheFindingShowed) {
  Episodes played(6, parse_episode("disruption=pause").value());
  played[1] = failing_episode(1).at(0);
  const ShrunkEpisodes shrunk = shrink_episodes(played, failing_in(1));
  ASSERT_EQ(shrunk.episodes.size(), 1U);
  EXPECT_EQ(shrunk.episodes[0].disruption, ComposedEpisode::Disruption::hold);
}

TEST(EpisodeShrinker, ClaimsNothingWithoutARecurrenceOrAVerdict) {
  EXPECT_TRUE(shrink_episodes(failing_episode(1), failing_in(99)).episodes.empty());
  bool is_first = true;
  const ShrunkEpisodes shrunk = shrink_episodes(failing_episode(1), [&](const Episodes& episodes, std::size_t rounds) {
    return std::exchange(is_first, false) ? failing_in(1)(episodes, rounds) : std::nullopt;
  });
  EXPECT_EQ(shrunk.episodes, failing_episode(1));
  EXPECT_TRUE(shrunk.dependence.needed.empty());
  EXPECT_FALSE(shrunk.is_minimal);
}

}  // namespace
}  // namespace faultline::triage
