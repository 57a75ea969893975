// Samples walks. Pure.
#pragma once

#include <faultline/rng.hpp>

#include "walk.hpp"

namespace faultline::suite {

// What the walks on one cluster may use.
struct WalkSpace {
  std::set<std::string_view> steps;  // by name
  std::vector<int> thresholds = {};  // the numbers among its settings; a follower may lag by just so many entries
  bool is_single_node = false;
};

// A short hunt has time for about a hundred walks. So each choice is sampled without replacement, across walks: it takes
// all its alternatives, in a random order, before it repeats one.
class WalkSampler {
 public:
  using Steps = std::vector<std::string>;

  // For the walks that follow. REQUIRES: the space has the steps that need only the gate.
  void use(WalkSpace space, std::uint64_t seed);
  // Each walk ends with `progress-without` or `each-leads`.
  Steps sample_walk();
  // Only these walks step a clock. REQUIRES: the space has `clock-back`, and several nodes.
  Steps sample_clock_walk();
  // A walk that plays a script of so many steps, with one other step after any of them.
  Steps sample_insertion(std::size_t script_size);
  // The same walk with another ending, and perhaps with more steps before that. REQUIRES: it is one of sample_walk() or
  // sample_insertion(), and the space has several nodes.
  Steps sample_variation(Steps walk);

 private:
  // These two return false, and expand() then adds nothing, if each way needs a step that the space lacks.
  bool expand(std::string_view name, Steps& steps);
  bool add(const std::string& item, const std::string& place, Steps& steps);
  std::string sample_argument(const std::string& field, const std::string& place);
  // Returns a number below `count` for the choice at this place of the grammar.
  std::size_t draw(const std::string& place, std::size_t count);

  WalkSpace space_;
  Rng rng_{0};
  std::map<std::pair<std::string, std::size_t>, std::vector<std::size_t>> undrawn_;
};

}  // namespace faultline::suite
