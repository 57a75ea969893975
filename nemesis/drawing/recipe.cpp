#include <faultline/recipe.hpp>

#include <algorithm>
#include <array>

#include "draw.hpp"
#include "history/base/phrases.hpp"
#include "strict.hpp"

namespace faultline {
namespace {

struct RecipePart {
  std::string_view name;
  std::string_view qualifies = {};             // the part without which it means nothing
  std::array<std::string_view, 4> kinds = {};  // of the faults that it injects
};

constexpr std::array<RecipePart, 8> recipe_parts{{
    {"condition", {}, {"slow_disk", "io_error", "fsync_error", "packet"}},
    {"condition-on", "condition"},
    {"disruption", {}, {"partition", "pause", "kill"}},
    {"disruption-on", "disruption"},
    {"length", "disruption"},
    {"sequel", "disruption"},
    {"command", {}, {"action", "membership"}},
    {"load", {}, {"load"}},
}};

bool is_absent(const Recipe& recipe, std::string_view part) {
  const auto found = recipe.find(part);
  return found == recipe.end() || found->second == "none";
}

void drop_qualifiers_of_absent_parts(Recipe& recipe) {
  for (const RecipePart& part : recipe_parts) {
    if (!part.qualifies.empty() && is_absent(recipe, part.qualifies)) recipe.erase(std::string(part.name));
  }
}

std::string_view word_of(const Recipe& recipe, std::string_view part) {
  return is_absent(recipe, part) ? std::string_view() : recipe.find(part)->second;
}

// A disk fails only while something is written to it, and it stops many a node before anything else can happen.
double share_with_failing_disk(const Recipe& recipe) {
  if (!word_of(recipe, "condition").starts_with("failing-")) return 1;
  const bool is_written_to = word_of(recipe, "load") == "steady" || word_of(recipe, "command").ends_with("-member");
  return (is_written_to ? 1 : 0.25) * (is_absent(recipe, "disruption") ? 1 : 0.25);
}

// A long episode is there for the return by a snapshot, and a run has time for only two or three. A condition often keeps it
// from getting that far, further writes hide a follower that is stuck, and a paused node catches up from what waits in its
// connections. Short kills are what every other test does.
double share_by_length(const Recipe& recipe) {
  const std::string_view disruption = word_of(recipe, "disruption");
  if (word_of(recipe, "length") != "long") return disruption == "kill" ? 0.4 : 1;
  return (disruption == "pause" ? 0.3 : 1) * (is_absent(recipe, "condition") ? 1 : 0.4) *
         (word_of(recipe, "load") == "steady" ? 0.5 : 1);
}

}  // namespace

Recipe sample_recipe(const RecipeSpace& space, const Recipe& pinned, Rng& rng) {
  constexpr int most_attempts = 100;
  for (int attempt = 0; attempt < most_attempts; ++attempt) {
    Recipe recipe;
    for (const auto& [part, words] : space) {
      std::vector<Choice> choices;
      for (const auto& [word, weight] : words) choices.push_back({word, weight});
      const auto pin = pinned.find(part);
      const bool is_pinned = pin != pinned.end() && words.contains(pin->second);
      if (!choices.empty()) recipe[part] = is_pinned ? pin->second : std::string(pick(choices, rng));
    }
    drop_qualifiers_of_absent_parts(recipe);
    // A leader that was just elected is lost too soon for anything else to happen.
    if (const auto victim = recipe.find("disruption-on"); victim != recipe.end() && victim->second == "each-leader") {
      for (const char* part : {"condition", "condition-on", "command", "sequel", "length"}) recipe.erase(part);
    }
    if (is_absent(recipe, "condition") && is_absent(recipe, "disruption") && is_absent(recipe, "command")) continue;
    // Only a share of the recipes is kept, unless pinned words leave no better ones.
    const double share = share_with_failing_disk(recipe) * share_by_length(recipe);
    if (attempt >= most_attempts / 2 || rng.chance(share)) return recipe;
  }
  return {};
}

Recipe parts_with_effect(const ScheduledRecipe& scheduled, const Schedule& injected) {
  std::vector<std::string_view> kinds;
  for (const Decision& decision : injected.decisions) {
    if (scheduled.first_id <= decision.id && decision.id <= scheduled.last_id) kinds.push_back(decision.fault.kind);
  }
  if (kinds.empty()) return {};
  Recipe recipe = scheduled.recipe;
  for (const RecipePart& part : recipe_parts) {
    const auto word = recipe.find(part.name);
    if (word == recipe.end() || !part.qualifies.empty() || word->second == "none" || word->second == "steady") continue;
    if (std::ranges::find_first_of(kinds, part.kinds) == kinds.end()) recipe.erase(word);
  }
  drop_qualifiers_of_absent_parts(recipe);
  return recipe;
}

std::string to_text(const Recipe& recipe) {
  std::string text;
  for (const auto& [part, word] : recipe) text += fmt::format("{}{}={}", text.empty() ? "" : ",", part, word);
  return text;
}

Result<Recipe> parse_recipe(std::string_view text) {
  std::vector<std::string_view> names;
  for (const RecipePart& part : recipe_parts) names.push_back(part.name);
  Recipe recipe;
  for (const std::string& item : text.empty() ? std::vector<std::string>() : split(text, ',')) {
    const std::size_t equals = item.find('=');
    if (equals == std::string::npos)
      return Error::bad_input(in_quotes(item) + " is not PART=WORD", "write it as in condition=slow-disk");
    const std::string part = item.substr(0, equals);
    if (std::ranges::count(names, part) == 0) return unknown_word("part of an episode", part, names);
    recipe[part] = item.substr(equals + 1);
  }
  return recipe;
}

}  // namespace faultline
