// An episode of a stored schedule in words, for a reader who does not know its parts. Pure.
#pragma once

#include <faultline/composed_episode.hpp>

namespace faultline::composed {

// "the leader is paused until it has missed some writes, then all nodes lose power"
// It tells the plan, in the order of its steps. Only to_text() has all that a replay needs.
std::string episode_sentence(const ComposedEpisode& episode);
// Only its main part, for a line of progress.
std::string episode_headline(const ComposedEpisode& episode);

struct TestWords {
  std::string_view title, source, advice;  // the rule, where it is stated, and what to look at if it is broken
  bool is_control = false;                 // This variant leaves the decisive step out.
};
// REQUIRES: the episode is a test of the Raft suite.
TestWords words_of_test(const ComposedEpisode& episode);

}  // namespace faultline::composed
