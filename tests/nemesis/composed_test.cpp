// The outlines of composed episodes that sample_episodes() gives. The tests of whole episodes are in player/.
#include <faultline/episodes.hpp>
#include <faultline/load.hpp>
#include <faultline/swarm.hpp>

#include <gtest/gtest.h>

#include <set>

#include "scripted_port.hpp"
#include "suite/options.hpp"

namespace faultline::composing {
namespace {

using composed::options_with;

// Every election has happened after a second. n2 leads throughout.
History perform(const Schedule& schedule, ScriptedPort& port) {
  NemesisProcess process{Rng(1)};
  const ScriptedWorld::Script usual = script_of(process, port);
  ScriptedWorld world([&](const Event& event, Rng& rng) {
    auto reply = usual(event, rng);
    reply->latency = 1ms;
    return reply;
  });
  const Generator clients = under_load_faults(on_clients(delay(50ms, repeat(Invocation{"write", 1, {}}))));
  const auto faults = replay_with_checks(schedule, [](std::uint64_t) { return Instant(1s); }, port.all);
  return run({.main = any({clients, faults.value()})}, world,
             {.concurrency = 1, .time_limit = 90s, .overlaps_faults = true})
      .history;
}

TEST(ComposedEpisodes, EverySeedGivesAValidScheduleAndEachOfItsFaultsIsInjected) {
  for (std::uint64_t seed = 0; seed < 150; ++seed) {
    const EpisodeOptions options = options_with(seed, seed % 2 == 0 ? "disruption=partition" : "load=steady");
    const Schedule schedule = sample_episodes(options).value();
    const auto again = schedule_from_value(to_value(schedule), options.nodes);
    ASSERT_TRUE(again.ok()) << seed << ": " << again.error().to_string();
    ASSERT_EQ(again.value(), schedule);
    ScriptedPort port;
    EXPECT_EQ(schedule_from_history(perform(schedule, port), seed).decisions.size(), schedule.decisions.size()) << seed;
    for (const Decision& decision : schedule.decisions)
      ASSERT_NE(decision.fault.parameters.get("name"), Value("promote"));
  }
}

TEST(ComposedEpisodes, EachPartHitsTheNodesThatItsRecipeNames) {
  constexpr const char* recipe =
      "condition=slow-disk,condition-on=followers,disruption=pause,disruption-on=leader,sequel=none,command=transfer,"
      "load=burst,length=election";
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    ScriptedPort port;
    (void)perform(sample_episodes(options_with(seed, recipe)).value(), port);
    std::erase_if(port.calls, [](const std::string& call) { return !call.starts_with("apply"); });
    EXPECT_EQ(std::set(port.calls.begin(), port.calls.end()),
              (std::set<std::string>{"apply slow_disk n1 n3", "apply pause n2", "apply action n2", "apply load n2"}))
        << seed;
  }
}

TEST(ComposedEpisodes, OnlyTheGivenGroupsAreUsed) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    EpisodeOptions options = options_with(seed, "condition=slow-disk");
    options.groups = {"pause", "packet"};
    const Schedule schedule = sample_episodes(options).value();
    for (const Decision& decision : schedule.decisions)
      ASSERT_EQ(std::ranges::count(options.groups, decision.fault.kind), 1) << seed;
  }
}

TEST(ComposedEpisodes, APartWithoutAnInjectedFaultHasNoEffect) {
  const Recipe recipe =
      parse_recipe("condition=slow-disk,condition-on=all,disruption=pause,length=long,load=steady").value();
  const Schedule injected{.decisions = {{.id = 1, .when = 1s, .fault = {.kind = "slow_disk"}},
                                        {.id = 3, .when = 2s, .fault = {.kind = "pause"}}}};
  EXPECT_EQ(to_text(parts_with_effect({recipe, 2, 3}, injected)), "disruption=pause,length=long,load=steady");
  EXPECT_EQ(to_text(parts_with_effect({recipe, 4, 5}, injected)), "");
}

TEST(ComposedEpisodes, ARunHasSeveralRecipesWithThePinnedParts) {
  std::size_t recipes = 0;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const EpisodeOptions options = options_with(seed, "load=silence,disruption-on=leader");
    std::set<Recipe> distinct;
    for (const ScheduledRecipe& scheduled : sample_recipes(options)) {
      EXPECT_EQ(scheduled.recipe.at("load"), "silence");
      distinct.insert(scheduled.recipe);
    }
    recipes += distinct.size();
  }
  EXPECT_GT(recipes, 400U);
}

TEST(ComposedEpisodes, AnUnknownPartIsRefused) {
  EXPECT_NE(parse_recipe("conditon=slow-disk").error().to_string().find("condition"), std::string::npos);
  EXPECT_FALSE(parse_recipe("slow-disk").ok());
}

}  // namespace
}  // namespace faultline::composing
