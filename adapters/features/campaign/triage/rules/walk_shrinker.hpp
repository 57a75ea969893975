// Finds shorter walks with the same finding. Pure: the caller performs the trials.
//
// Starting a cluster takes longer than a walk, so many candidates are played on one, the shortest first. The one in which
// the finding comes may owe that to those before it, and so is only a suspect until it has failed alone.
#pragma once

#include "episode_shrinker.hpp"

namespace faultline::triage {

// Returns ever shorter suspects, the first of which is the walk itself. `taken` is as in EpisodeTrial. A step counts as
// needed once the walk has passed `rounds` times without it.
std::vector<ShrunkEpisodes> shorter_walks(const ComposedEpisode& walk, const std::set<std::size_t>& taken,
                                          std::size_t rounds, const ScreenEpisodes& screen);

}  // namespace faultline::triage
