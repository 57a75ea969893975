// EpisodeCoverage: the pairs of parts that a hunt's composed episodes have had, and the election times that its runs have
// measured. Both come from the landmarks.json of each run. Pure.
#pragma once

#include <faultline/recipe.hpp>

namespace faultline::campaign {

class EpisodeCoverage {
 public:
  void add_run(const Value& landmarks);
  // Adds what another shard has seen.
  void merge(const EpisodeCoverage& other);

  // The parts to pin in a run: a pair of a sampled recipe that has not taken effect, or else its load. Empty until a run has
  // named its parts.
  [[nodiscard]] Recipe propose(Rng& rng) const;
  // The median; zero if none was measured.
  [[nodiscard]] Duration election_time() const;

  struct Pairs {
    std::size_t possible = 0;
    std::vector<std::string> missing;  // "command=transfer,condition=slow-disk"
  };
  // Of the four main parts: condition, disruption, command and load.
  [[nodiscard]] Pairs main_pairs() const;

  [[nodiscard]] Value to_value() const;
  static EpisodeCoverage from_value(const Value& value);

 private:
  void add_parts(const Value& parts);
  void add_elections(const Value& milliseconds);

  RecipeSpace space_;
  std::map<std::string, std::uint64_t> runs_by_pair_;
  std::vector<std::uint64_t> elections_ms_;  // the first ones
};

}  // namespace faultline::campaign
