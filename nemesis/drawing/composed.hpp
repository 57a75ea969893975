// Composed episodes: the schedule of a run that repeats its recipes. Private to nemesis/drawing.
#pragma once

#include <faultline/episodes.hpp>

namespace faultline {

// Whether faults of the group may be aimed at any node: the run has it, and the user has not fixed its targets.
bool can_aim(const EpisodeOptions& options, std::string_view group);

// Appends episodes until they fill the run, or the schedule has `most` decisions. REQUIRES: `recipes` are from
// sample_recipes(), and not empty.
void compose_episodes(const EpisodeOptions& options, const std::vector<Recipe>& recipes, std::size_t most,
                      Schedule& schedule);

}  // namespace faultline
