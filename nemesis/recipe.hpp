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

// As in "command=transfer,condition=slow-disk". Bad input: an unknown part, or an item that is not PART=WORD.
Result<Recipe> parse_recipe(std::string_view text);

}  // namespace faultline
