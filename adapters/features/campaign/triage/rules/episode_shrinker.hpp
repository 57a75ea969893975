// Finds the episode behind a finding, and the parts of it that the finding needs. Pure: the caller performs the trials.
#pragma once

#include <faultline/composed_episode.hpp>

#include <functional>
#include <map>
#include <optional>
#include <set>

namespace faultline::triage {

using Episodes = std::vector<ComposedEpisode>;

struct EpisodeTrial {
  bool has_recurred = false;
  Episodes played = {};              // up to the finding
  std::set<std::size_t> taken = {};  // the indexes of the steps that the last walk had taken by then
};

// Plays the episodes so many times on a fresh cluster. Returns nothing if that had no verdict, or the budget is spent.
using PlayEpisodes = std::function<std::optional<EpisodeTrial>(const Episodes& episodes, std::size_t rounds)>;

// Plays each of the episodes once, on as many clusters as there is room for, until the finding recurs. Then `played` has
// those that passed, and last the one in which it came. Returns nothing if the time for that is spent.
using ScreenEpisodes = std::function<std::optional<EpisodeTrial>(const Episodes& episodes)>;

// What came of setting each part to its plainest word. A part is written as "restart=kill", or is a step of a walk.
struct Dependence {
  std::map<std::string, std::size_t> needed = {};  // with the number of episodes that passed without it
  std::vector<std::string> unneeded = {};
};

struct ShrunkEpisodes {
  Episodes episodes = {};  // the last with which it recurred; empty if it never did
  Dependence dependence = {};
  bool is_minimal = false;  // one episode is left, and each of its parts was needed
};

// `played` ends with the episode in which the finding was seen.
ShrunkEpisodes shrink_episodes(const Episodes& played, const PlayEpisodes& play, const ScreenEpisodes& screen = {});

}  // namespace faultline::triage
