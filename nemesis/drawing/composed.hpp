// Composed episodes: the schedule of a run that is made from recipes. Private to nemesis/drawing.
#pragma once

#include <faultline/episodes.hpp>

namespace faultline {

// Whether faults of the group may be aimed at any node: the run has it, and the user has not fixed its targets.
bool can_aim(const EpisodeOptions& options, std::string_view group);
// The user may have fixed `nemesis.disk.kind`.
bool allows_disk_fault(const EpisodeOptions& options, std::string_view kind);

// The words of one run: whole families of faults are left out at random, except for words that the options pin.
RecipeSpace sample_subspace(const EpisodeOptions& options, Rng& rng);

struct Composition {
  Schedule schedule;
  std::vector<ScheduledRecipe> recipes;  // none if the seed takes patterns
};
// Composes episodes until they fill the run, or the schedule has `most` decisions.
Composition compose_episodes(const EpisodeOptions& options, std::size_t most);

}  // namespace faultline
