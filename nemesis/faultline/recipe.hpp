// Recipe: the parts of a composed episode, each named by a word. docs/internals/episodes.md describes them. Pure.
//
// The parts are sampled independently, so that a hunt reaches combinations that nobody has thought of. A recipe leaves
// times, sizes and the order of its parts open; each episode samples those anew.
#pragma once

#include <faultline/result.hpp>
#include <faultline/rng.hpp>
#include <faultline/schedule.hpp>

#include <map>
#include <string>
#include <string_view>

namespace faultline {

// By part: {"condition":"slow-disk","condition-on":"followers","command":"transfer"}.
using Recipe = std::map<std::string, std::string, std::less<>>;
// By part, the words that a cluster can take, each with its weight.
using RecipeSpace = std::map<std::string, std::map<std::string, std::uint64_t>, std::less<>>;

// It has every part of the space, but for those that qualify an absent part, and is empty only if the space allows no fault.
// A word of `pinned` is kept if the space has it.
Recipe sample_recipe(const RecipeSpace& space, const Recipe& pinned, Rng& rng);

// A recipe, and the ids of the decisions that its episodes have in a schedule.
struct ScheduledRecipe {
  Recipe recipe;
  std::uint64_t first_id = 0, last_id = 0;
};

// The recipe without the parts of which the run injected no fault; empty if the run ended before its turn.
Recipe parts_with_effect(const ScheduledRecipe& scheduled, const Schedule& injected);

// "command=transfer,condition=slow-disk"
std::string to_text(const Recipe& recipe);
// Bad input: an unknown part, or an item that is not PART=WORD.
Result<Recipe> parse_recipe(std::string_view text);

}  // namespace faultline
