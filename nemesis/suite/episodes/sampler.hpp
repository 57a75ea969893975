// Chooses the composed episodes of a run. Pure.
#pragma once

#include "experience.hpp"
#include "nemesis/episodes.hpp"

namespace faultline::composed {

inline constexpr std::size_t most_episodes = 5000;

// Parts are sampled independently, cheap words more often and untried pairs first. A strike goes to the file call that
// was tried least. Without experience or pinned parts, the first episode times a failover. Returns none if the options
// allow no fault.
std::vector<ComposedEpisode> sample_composed(const EpisodeOptions& options, std::size_t count, Experience experience);

bool has_word(const RecipeSpace& space, std::string_view part, const std::string& word);

}  // namespace faultline::composed
