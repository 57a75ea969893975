
#include <algorithm>
#include <array>

#include "drawing/draw.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/recipe.hpp"
#include "sampler.hpp"
#include "strict.hpp"
#include "words.hpp"

namespace faultline {
namespace {

Recipe sample_words(const RecipeSpace& space, const Recipe& pinned, Rng& rng) {
  Recipe recipe = pinned;
  for (const auto& [part, words] : space) {
    std::vector<Choice> choices;
    for (const auto& [word, weight] : words) choices.push_back({word, weight});
    if (!choices.empty()) recipe.emplace(part, pick(choices, rng));
  }
  if (recipe["call"] == "any") recipe["call"] = "1";
  if (recipe["call"].empty()) recipe.erase("call");
  // The calls of its start would otherwise count as those of its return.
  const bool is_struck_on_return =
      recipe.contains("strike-at") && recipe["strike"] != "none" && recipe["strike-at"] == "return";
  if (is_struck_on_return && !pinned.contains("wake") && composed::has_word(space, "wake", "cut-off"))
    recipe["wake"] = "cut-off";
  return recipe;
}

}  // namespace

Recipe sample_recipe(const RecipeSpace& space, const Recipe& pinned, Rng& rng) {
  constexpr int most_attempts = 200;
  Recipe possible = pinned;
  std::erase_if(possible, [&](const auto& pin) {
    if (pin.first == "call") return !space.contains("call");
    return !composed::is_numeric_part(pin.first) && !composed::has_word(space, pin.first, pin.second);
  });
  for (int attempt = 0; attempt < most_attempts; ++attempt) {
    Recipe recipe = sample_words(space, possible, rng);
    const auto episode = composed::episode_of(recipe);
    if (!episode) return recipe;  // the caller's space has words of its own
    if (groups_of(episode.value()).empty()) continue;
    Recipe effective = composed::recipe_of(episode.value());
    std::erase_if(effective, [&](const auto& part) { return !recipe.contains(part.first); });
    // A pinned word needs the parts that give it an effect, unless other pinned words rule those out.
    if (std::ranges::includes(effective, possible) || attempt >= most_attempts / 2) return effective;
  }
  return {};
}

Result<Recipe> parse_recipe(std::string_view text) {
  const std::vector<std::string_view> names = composed::part_names();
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
