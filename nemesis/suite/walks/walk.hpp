// A walk is a list of steps that no script was written for. docs/finding-bugs/hunting.md describes it. Pure.
//
// Any list is a walk: a step that cannot be taken is left out, or given up, and the next one follows. So a walk stays one
// when steps are removed. It may play the script of a test in pieces, with its own steps between them.
#pragma once

#include <faultline/composed_episode.hpp>

#include "vocabulary.hpp"

namespace faultline::suite {

inline constexpr std::size_t longest_walk = 200;

// Of a walk or a test. Bad input: an unknown test, variant or step, or a step in a wrong place.
Result<Needs> needs_of(const ComposedEpisode& episode);

// REQUIRES, for these two: needs_of() accepts the episode. The script is empty if it names no test.
Scenario script_of(const ComposedEpisode& episode);
void play_walk(const ComposedEpisode& episode, Stage& stage);

}  // namespace faultline::suite
