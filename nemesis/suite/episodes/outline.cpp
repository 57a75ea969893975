// For programs that take composed episodes from sample_episodes(): the condition, the disruption, the command and the load
// of each as timed faults. Such a program has no view of the nodes, so nothing here waits for an effect.
#include <algorithm>

#include "drawing/composed.hpp"
#include "episode_faults.hpp"
#include "sampler.hpp"
#include "words.hpp"

namespace faultline {
namespace {

const std::map<std::string, std::vector<std::string>>& kinds_by_outlined_part() {
  static const std::map<std::string, std::vector<std::string>> kinds{
      {"condition", {"slow_disk", "io_error", "fsync_error", "packet"}},
      {"disruption", {"partition", "pause", "kill"}},
      {"command", {"action", "membership"}},
      {"load", {"load"}}};
  return kinds;
}

RecipeSpace outlined_space(const EpisodeOptions& options) {
  RecipeSpace space = recipe_space(options);
  std::erase_if(space, [](const auto& part) {
    return !kinds_by_outlined_part().contains(part.first) && part.first != "condition-on" &&
           part.first != "disruption-on" && part.first != "length";
  });
  for (const char* word : {"hold", "deaf", "mute"}) space["disruption"].erase(word);
  for (const char* word : {"voter-joins", "voter-leaves", "non-voter"}) space["command"].erase(word);
  return space;
}

Fault with_selector(const Fault& fault, const std::string& role) {
  std::vector<Value::Entry> parameters{{fault.kind == "partition" ? "shape" : "target", role}};
  if (fault.parameters.is_map()) std::ranges::copy(fault.parameters.as_map(), std::back_inserter(parameters));
  return composed::fault_on({}, fault.kind, std::move(parameters));
}

std::vector<Fault> outline_of(const ComposedEpisode& episode, const EpisodeOptions& options) {
  const composed::EpisodeFaults maker(episode, options.election_time);
  const Recipe words = composed::recipe_of(episode);
  std::vector<Fault> faults;
  for (const Fault& fault : maker.condition({})) faults.push_back(with_selector(fault, words.at("condition-on")));
  if (episode.load != ComposedEpisode::Load::steady) {
    const auto writes = static_cast<std::int64_t>(std::min<std::uint64_t>(options.most_burst_writes, 100));
    faults.push_back(
        composed::fault_on({}, "load", {{"pattern", words.at("load")}, {"writes", writes}, {"target", "leader"}}));
  }
  if (episode.command != ComposedEpisode::Command::absent) faults.push_back(with_selector(maker.command({}), "leader"));
  if (episode.disruption != ComposedEpisode::Disruption::absent)
    faults.push_back(with_selector(maker.absence(episode.disruption, options.nodes.front(), options.nodes),
                                   episode.victim == ComposedEpisode::Victim::follower ? "follower" : "leader"));
  return faults;
}

}  // namespace

Composition compose_episodes(const EpisodeOptions& options, std::size_t most) {
  Composition all{.schedule = {.seed = options.seed, .decisions = {}}, .recipes = {}};
  std::vector<Decision>& decisions = all.schedule.decisions;
  Rng rng = Rng(options.seed).fork("composed episodes");
  if ((rng.chance(0.5) && options.recipe.empty()) || options.nodes.size() < 2 || options.election_time == Duration())
    return all;
  const RecipeSpace space = outlined_space(options);
  for (Duration filled{}; filled < options.duration && decisions.size() < most;) {
    const Recipe recipe = sample_recipe(space, options.recipe, rng);
    auto episode = composed::episode_of(recipe);
    if (recipe.empty() || !episode) break;
    episode.value().seed = rng.next();
    constexpr std::array quarters_by_length{6, 1, 8, 16, 16};
    const Duration lasts =
        options.election_time * quarters_by_length[static_cast<std::size_t>(episode.value().length)] / 4;
    const std::uint64_t first_id = decisions.size() + 1;
    for (Fault& fault : outline_of(episode.value(), options)) {
      EventTrigger on{HealTrigger{.decision = first_id, .at_start = true}};
      if (decisions.size() < first_id) on = {RecoveryTrigger{options.duration}, options.election_time / 4};
      decisions.push_back({decisions.size() + 1, std::move(on), lasts, std::move(fault)});
    }
    all.recipes.push_back({recipe, first_id, decisions.size()});
    filled += lasts;
  }
  return all;
}

Recipe parts_with_effect(const ScheduledRecipe& scheduled, const Schedule& injected) {
  std::vector<std::string> kinds;
  for (const Decision& decision : injected.decisions) {
    if (scheduled.first_id <= decision.id && decision.id <= scheduled.last_id) kinds.push_back(decision.fault.kind);
  }
  if (kinds.empty()) return {};
  Recipe recipe = scheduled.recipe;
  for (const auto& [part, own_kinds] : kinds_by_outlined_part()) {
    const bool needs_fault = recipe.contains(part) && recipe[part] != "none" && recipe[part] != "steady";
    if (!needs_fault || std::ranges::find_first_of(kinds, own_kinds) != kinds.end()) continue;
    recipe.erase(part);
    recipe.erase(part + "-on");
    if (part == "disruption")
      std::erase_if(recipe, [](const auto& one) { return one.first == "length" || one.first == "sequel"; });
  }
  return recipe;
}

}  // namespace faultline
