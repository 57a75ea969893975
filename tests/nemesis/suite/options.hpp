// The options from which the tests sample composed episodes.
#pragma once

#include <faultline/swarm.hpp>

#include "nemesis/episodes.hpp"

namespace faultline::composed {

// Of a cluster that can take every part of an episode. Its action `promote` is delicate.
inline EpisodeOptions options_with(std::uint64_t seed, const char* recipe = "") {
  const auto groups = find_preset("hunt").value()->packages;
  EpisodeOptions options{.seed = seed,
                         .duration = std::chrono::seconds(15),
                         .nodes = {"n1", "n2", "n3"},
                         .groups = {groups.begin(), groups.end()},
                         .election_time = std::chrono::milliseconds(400),
                         .recipe = parse_recipe(recipe).value(),
                         .sees_elections = true,
                         .adds_without_vote = true};
  options.drawing.actions = {{"snapshot", "any"}, {"promote", "n2", true}};
  return options;
}

}  // namespace faultline::composed
