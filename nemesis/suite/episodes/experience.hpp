// Experience: what composed episodes have tried on one system, what that cost, and what was seen to happen.
//
// Each run writes its own into landmarks.json. A hunt adds them up in hunt.json, and its later runs sample their episodes
// from the sum. Pure.
#pragma once

#include <map>
#include <set>

#include "nemesis/episode_records.hpp"
#include "nemesis/recipe.hpp"

namespace faultline::composed {

// The reason that says least, since another run may have more nodes.
inline constexpr const char* lack_of_peers = "the cluster has one node";

struct Experience {
  using Counts = std::map<std::string, std::uint64_t>;

  // The strikes in one transition.
  struct Sweep {
    std::uint64_t calls = 0;         // the most that it was seen to make
    bool has_end = false;            // a strike has waited for a call beyond the last
    Counts tries = {};               // by try_name()
    std::set<std::string> hit = {};  // the numbers of the calls
  };

  std::uint64_t episodes = 0, milliseconds = 0;
  RecipeSpace space = {};                         // the words that the system can take
  Counts pairs = {};                              // by pairs_of()
  Counts uses = {}, costs = {};                   // by "part=word": its episodes, and their milliseconds
  Counts situations = {};                         // by name
  std::map<std::string, Sweep> sweeps = {};       // by situation
  std::map<std::string, std::string> lacks = {};  // by situation: why no run could show it; empty if one could
  std::vector<std::uint64_t> elections_ms = {};   // the first ones
  std::string unseen_writes = {};                 // why a disk supervisor cannot simulate this system's power losses

  // Counts an episode that took this long.
  void add(const EpisodeRecord& record, Duration cost);
  // Counts its pairs and its strike as tried, before it has been played.
  void plan(const ComposedEpisode& episode);
  void merge(const Experience& other);

  // The median; zero if none was measured.
  [[nodiscard]] Duration election_time() const;

  [[nodiscard]] Value to_value() const;
  static Experience from_value(const Value& value);
};

// Each two of its words that are not "none", as "command=transfer,load=silence".
std::vector<std::string> pairs_of(const ComposedEpisode& episode);

// A kill, a power loss and an error at one call are different tries.
std::string try_name(ComposedEpisode::Strike strike, std::uint64_t call);

}  // namespace faultline::composed
