// A ComposedEpisode as a Recipe, which is the form in which it is sampled, counted and written. Pure.
#pragma once

#include "nemesis/recipe.hpp"

namespace faultline::composed {

// In the order of an episode's steps.
std::vector<std::string_view> part_names();

// Every part that has an effect beside the others, including those with the word "none".
Recipe recipe_of(const ComposedEpisode& episode);
// A part that is missing or has no effect gets its plainest word. Bad input: an unknown word.
Result<ComposedEpisode> episode_of(const Recipe& recipe);

// Whether the part is a number, and so no choice among words.
inline bool is_numeric_part(std::string_view part) { return part == "call" || part == "writes" || part == "seed"; }

inline constexpr std::uint64_t most_writes_for_a_snapshot = 20'000;

}  // namespace faultline::composed
