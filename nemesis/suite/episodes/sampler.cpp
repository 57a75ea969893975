#include "sampler.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "history/base/phrases.hpp"
#include "words.hpp"

namespace faultline::composed {
namespace {

// A restart cures what earlier episodes have caused, and a failing disk stops many a system for good. So a bug may show
// only in a run that has none of them (Groce et al., "Swarm Testing", ISSTA 2012).
RecipeSpace sample_subspace(RecipeSpace space, const Recipe& pinned, Rng& rng) {
  const auto leave_out = [&](const char* part, std::initializer_list<const char*> words) {
    for (const char* word : words) {
      if (!pinned.contains(part) || pinned.at(part) != word) space[part].erase(word);
    }
  };
  if (!has_word(space, "disruption", "partition")) return space;
  if (rng.chance(0.2)) {
    for (const char* part : {"disruption", "strike", "restart"}) leave_out(part, {"kill", "power", "error"});
    leave_out("sequel", {"leader-restart", "victim-restart", "thin-quorum"});
    leave_out("strike-at", {"start"});
  }
  if (rng.chance(0.35)) {
    leave_out("condition", {"failing-writes", "slow-failing-writes", "failing-sync"});
    leave_out("strike", {"error"});
  }
  // A non-voter stays, and takes the only spare node.
  if (rng.chance(0.1) && !pinned.contains("command")) {
    leave_out("command", {"add-member", "remove-member", "voter-joins", "voter-leaves"});
    leave_out("strike-at", {"member-change"});
  } else {
    leave_out("command", {"non-voter"});
  }
  return space;
}

// All episodes of such a run say so, since each may depend on it. Damage to young data is often repaired from the log.
RecipeSpace with_sampled_preload(RecipeSpace space, const EpisodeOptions& options) {
  const bool is_worth_it = has_word(space, "restart", "bit-flip") || options.duration >= std::chrono::minutes(4);
  if (space.contains("preload") && (is_worth_it || Rng(options.seed).fork("preload").chance(0.15)))
    space["preload"] = {{"none", 0}, {"rollover", 1}};
  return space;
}

// A word's share of the time, rather than of the episodes, then follows its weight.
RecipeSpace weighed_by_cost(RecipeSpace space, const Experience& experience) {
  constexpr std::uint64_t prior_episodes = 5;  // of average cost, so that one slow episode decides little
  const std::uint64_t average =
      std::max<std::uint64_t>(experience.milliseconds / std::max<std::uint64_t>(experience.episodes, 1), 1);
  for (auto& [part, words] : space) {
    for (auto& [word, weight] : words) {
      const std::string item = fmt::format("{}={}", part, word);
      const auto of = [&](const Experience::Counts& counts) { return counts.contains(item) ? counts.at(item) : 0; };
      const std::uint64_t cost =
          (of(experience.costs) + prior_episodes * average) / (of(experience.uses) + prior_episodes);
      weight *= std::clamp<std::uint64_t>(100 * average / std::max<std::uint64_t>(cost, 1), 10, 200);
    }
  }
  return space;
}

double untried_share(const ComposedEpisode& episode, const Experience& experience) {
  const std::vector<std::string> pairs = pairs_of(episode);
  const auto untried =
      std::ranges::count_if(pairs, [&](const std::string& pair) { return !experience.pairs.contains(pair); });
  return static_cast<double>(untried) / static_cast<double>(pairs.size());
}

// Runs that go side by side know the same, so one of the least tried calls is taken at random. The search reaches beyond
// the known calls until a strike has waited in vain, and then by one, since other settings may make more.
std::uint64_t next_call(const ComposedEpisode& episode, Experience::Sweep sweep, Rng& rng) {
  constexpr std::uint64_t most_calls = 200;
  const bool has_snapshot = episode.length == ComposedEpisode::Length::snapshot || !episode.compaction.empty();
  std::uint64_t first_guess = has_snapshot ? 8 : 4;
  if (episode.strike_at == ComposedEpisode::Transition::snapshot && episode.compaction.empty()) first_guess = 12;
  const std::uint64_t last =
      std::min(sweep.has_end ? sweep.calls + 1 : std::max(sweep.calls * 3 / 2, first_guess), most_calls);
  std::map<std::uint64_t, std::vector<std::uint64_t>> by_tries;
  for (std::uint64_t call = 1; call <= last; ++call)
    by_tries[sweep.tries[try_name(episode.strike, call)]].push_back(call);
  return rng.pick(by_tries.begin()->second);
}

// The parts of an episode that only strikes at a file call. A snapshot has far more calls than a return by the log.
Recipe sample_sweep(const RecipeSpace& space, Rng& rng) {
  Recipe plain{{"condition", "none"}, {"command", "none"}, {"load", "silence"}, {"call", "1"}};
  if (!space.contains("disruption") || rng.chance(0.4)) {
    plain["disruption"] = "none";
    if (rng.chance(0.4)) plain["strike-at"] = "snapshot";
  } else {
    plain.insert({{"strike-at", "return"}, {"sequel", "none"}, {"length", rng.chance(0.8) ? "long" : "changes"}});
    plain["disruption"] = rng.chance(0.5) ? "partition" : "kill";
  }
  return plain;
}

// Returns each combination of the situation's parts that the space allows.
std::vector<Recipe> recipes_for(const SituationRow& situation, const RecipeSpace& space) {
  if (situation.parts.empty()) return {};
  const Recipe parts = parse_recipe(situation.parts).value();
  std::vector<Recipe> recipes{{{"condition", "none"}, {"command", "none"}, {"strike", "none"}}};
  for (const auto& [part, words] : parts) {
    for (const Recipe& shorter : std::exchange(recipes, {})) {
      for (const std::string& word : split(words, '|')) {
        if (has_word(space, part, word)) recipes.emplace_back(shorter)[part] = word;
      }
    }
  }
  return recipes;
}

std::vector<ComposedEpisode> failover_episodes(const RecipeSpace& space) {
  const char* victim = has_word(space, "disruption-on", "leader") ? "leader" : "follower";
  for (const char* disruption : {"partition", "pause", "kill"}) {
    if (has_word(space, "disruption", disruption) && has_word(space, "length", "failover"))
      return {episode_of({{"disruption", disruption}, {"disruption-on", victim}, {"length", "failover"}}).value()};
  }
  return {};
}

}  // namespace

bool has_word(const RecipeSpace& space, std::string_view part, const std::string& word) {
  const auto words = space.find(part);
  return words != space.end() && words->second.contains(word);
}

std::vector<ComposedEpisode> sample_composed(const EpisodeOptions& options, std::size_t count, Experience experience) {
  constexpr int candidates = 2;
  constexpr std::uint64_t early_episodes = 100;
  constexpr std::uint64_t enough_tries = 3;  // of each call; from then on it is struck only beside other parts
  Rng rng = Rng(options.seed).fork("composed episodes");
  const Recipe& pinned = options.recipe;
  const RecipeSpace space =
      weighed_by_cost(sample_subspace(with_sampled_preload(recipe_space(options), options), pinned, rng), experience);
  const bool can_sweep = pinned.empty() && space.contains("call") &&
                         (has_word(space, "strike", "kill") || has_word(space, "strike", "power"));
  std::vector<Recipe> of_situations;
  for (const SituationRow& row : situation_rows)
    std::ranges::move(recipes_for(row, space), std::back_inserter(of_situations));
  std::vector<ComposedEpisode> episodes;
  if (experience.episodes == 0 && pinned.empty() && count > 0) episodes = failover_episodes(space);
  while (episodes.size() < count) {
    const bool sweeps = can_sweep && rng.below(experience.episodes < early_episodes ? 3 : 6) == 0;
    Recipe fixed = sweeps ? sample_sweep(space, rng) : pinned;
    // Whoever asks for corruption should not wait for many elections between two damaged files.
    if (fixed.empty() && has_word(space, "restart", "bit-flip") && rng.chance(0.4))
      fixed = {{"disruption", "none"}, {"strike", "none"}, {"restart", rng.chance(0.5) ? "bit-flip" : "truncate"}};
    if (fixed.empty() && !of_situations.empty() && rng.chance(0.5)) fixed = rng.pick(of_situations);
    std::vector<ComposedEpisode> sampled;
    for (int n = 0; n < candidates; ++n) {
      const Recipe recipe = sample_recipe(space, fixed, rng);
      const auto read = episode_of(recipe);
      if (recipe.empty() || !read) return episodes;
      sampled.push_back(read.value());
    }
    ComposedEpisode episode =
        std::ranges::max(sampled, {}, [&](const auto& one) { return untried_share(one, experience); });
    if (episode.call > 0 && !pinned.contains("call")) {
      Experience::Sweep& sweep = experience.sweeps[name_of(struck_situation(episode))];
      episode.call = next_call(episode, sweep, rng);
      if (sweeps && sweep.tries[try_name(episode.strike, episode.call)] >= enough_tries) continue;
    }
    if (!pinned.contains("seed")) episode.seed = 1 + rng.below(9999);
    experience.plan(episode);
    episodes.push_back(std::move(episode));
  }
  return episodes;
}

}  // namespace faultline::composed
