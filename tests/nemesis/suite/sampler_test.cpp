#include "nemesis/suite/episodes/sampler.hpp"

#include <gtest/gtest.h>

#include "nemesis/suite/episodes/words.hpp"
#include "options.hpp"

namespace faultline::composed {
namespace {

TEST(SampledEpisodes, AnUnknownPartIsRefused) {
  EXPECT_TRUE(parse_recipe("conditon=slow-disk").error().to_string().contains("condition"));
  EXPECT_FALSE(parse_recipe("slow-disk").ok());
}

TEST(SampledEpisodes, EverySeedGivesEpisodesThatAreStoredUnchangedAndEveryWordOccurs) {
  RecipeSpace unseen = recipe_space(options_with(0));
  unseen.erase("call");
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    const Schedule schedule{.seed = seed, .episodes = sample_composed(options_with(seed), 10, {})};
    ASSERT_EQ(schedule_from_value(to_value(schedule), {}).value(), schedule);
    for (const ComposedEpisode& episode : schedule.episodes) {
      ASSERT_NE(episode.action, "promote");
      for (const auto& [part, word] : recipe_of(episode)) unseen[part].erase(word);
    }
  }
  for (const auto& [part, words] : unseen) EXPECT_TRUE(words.empty()) << part;
}

TEST(SampledEpisodes, OnlyTheGivenGroupsAreUsed) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    EpisodeOptions options = options_with(seed);
    Rng rng(seed);
    std::erase_if(options.groups, [&](const std::string&) { return rng.chance(0.5); });
    for (const ComposedEpisode& episode : sample_composed(options, 6, {})) {
      for (const std::string& group : groups_of(episode))
        ASSERT_EQ(std::ranges::count(options.groups, group), 1) << group << " in " << to_text(episode);
    }
  }
}

TEST(SampledEpisodes, AllHaveThePinnedPartsAndSomeRunsHaveNoKill) {
  std::size_t runs_without_kill = 0;
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    std::set<std::string> groups;
    for (const ComposedEpisode& episode : sample_composed(options_with(seed, "load=silence,length=long"), 8, {})) {
      EXPECT_EQ(episode.load, ComposedEpisode::Load::silence);
      EXPECT_EQ(episode.length, ComposedEpisode::Length::snapshot);
      for (const std::string& group : groups_of(episode)) groups.insert(group);
    }
    runs_without_kill += groups.contains("kill") || groups.contains("power") ? 0 : 1;
  }
  EXPECT_GT(runs_without_kill, 2U);
}

TEST(SampledEpisodes, ARunWithANonVoterChangesNoOtherMember) {
  std::size_t runs = 0;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    std::set<ComposedEpisode::Command> changes;
    for (const ComposedEpisode& episode : sample_composed(options_with(seed), 8, {})) {
      if (episode.changes_members()) changes.insert(episode.command);
    }
    if (!changes.contains(ComposedEpisode::Command::non_voter)) continue;
    ++runs;
    EXPECT_EQ(changes.size(), 1U);
  }
  EXPECT_GT(runs, 0U);
}

TEST(SampledEpisodes, AWordThatHasCostMuchBecomesRarer) {
  const auto pauses_if_one_takes = [](Duration cost) {
    Experience experience;
    for (int n = 0; n < 100; ++n)
      experience.add({parse_episode("disruption=partition").value()}, std::chrono::seconds(1));
    for (int n = 0; n < 10; ++n) experience.add({parse_episode("disruption=pause").value()}, cost);
    return std::ranges::count(sample_composed(options_with(1), 150, experience), ComposedEpisode::Disruption::pause,
                              &ComposedEpisode::disruption);
  };
  EXPECT_LT(2 * pauses_if_one_takes(std::chrono::seconds(30)), pauses_if_one_takes(std::chrono::seconds(1)));
}

TEST(EpisodeWords, AnUnknownWordAndAPartWithoutEffectAreRefused) {
  for (const auto& [text, complaint] : {std::pair("disruption=pase", "pause"), std::pair("length=long", "no effect"),
                                        std::pair("strike=kill,call=-1", "whole number")})
    EXPECT_NE(parse_episode(text).error().to_string().find(complaint), std::string::npos) << text;
}

TEST(EpisodeWords, APlainerEpisodeLacksOnePartAndWhatDependsOnIt) {
  std::vector<std::string> texts;
  for (const ComposedEpisode& episode : plainer_episodes(parse_episode("strike=power,call=3,restart=kill").value()))
    texts.push_back(to_text(episode));
  EXPECT_EQ(texts, (std::vector<std::string>{"restart=kill,restart-on=victim,load=steady",
                                             "strike=power,strike-at=write,call=3,power-loss=unsynced,load=steady"}));
}

}  // namespace
}  // namespace faultline::composed
