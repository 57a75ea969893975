// What the sampling of patterns shares with nemesis/suite/episodes. Private to nemesis/.
#pragma once

#include "nemesis/episodes.hpp"

namespace faultline {

// Whether faults of the group may be aimed at any node: the run has it, and the user has not fixed its targets.
bool can_aim(const EpisodeOptions& options, std::string_view group);

}  // namespace faultline
