// Merged states: how a program is told the operations of a search, and how much is believed of what it then answers.
// Private to program/.
//
// After a preview, a program may answer with one state for all that no listed result tells apart, refuse a step that no
// legal order of the listed operations has, and name open operations that no legal order needs. Nothing of that can be
// checked step by step. So every order is replayed on unmerged states, and a core is searched on them first. Only if they
// are too many does a verdict `invalid` rest on the merging, which the result then says.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "declared_rules.hpp"
#include "problem.hpp"
#include "proof/brute_force.hpp"

namespace faultline::program {

// While it lives, the rules step through the states that the program merges for these items.
class Preview {
 public:
  // Throws as the rules do. REQUIRES: the rules outlive it, and have no other preview.
  Preview(DeclaredRules& rules, const Items& items);
  Preview(const Preview&) = delete;
  Preview& operator=(const Preview&) = delete;
  ~Preview() { rules_.stop_merging(); }

  // The items without those that the program skips.
  [[nodiscard]] const Items& needed() const { return needed_; }
  // Turns positions in needed() into positions among all items.
  [[nodiscard]] std::vector<std::uint32_t> among_all(std::vector<std::uint32_t> positions) const;

 private:
  DeclaredRules& rules_;
  Items needed_;
  std::vector<std::uint32_t> positions_;
};

// A step of an order that merged states allow, and unmerged ones do not.
struct IllegalStep {
  OperationIndex operation = none;
  std::string f, refusal;

  [[nodiscard]] Error error(const History& history) const;
};

// The state after an order that was found on merged states. Throws IllegalStep if it is not legal on unmerged ones.
PlainModel::State replay_unmerged(const Items& items, std::span<const std::uint32_t> order, const PlainModel& model);

// The verifier's search of a core (proof/sweep.hpp), with few steps: a program merges because its unmerged states are too
// many, so a long attempt would mostly be wasted.
BruteForceResult sweep_unmerged(const Items& core, const PlainModel& model, std::uint64_t max_steps, const Stop& stop);

struct CoreSearch {
  BruteForceResult found;
  bool is_merged = false;  // The result rests on the program's merging.
};
// The same, followed by one on merged states if it does not end. That one names no prefix, because a step that the program
// refuses early makes it shorter than the longest.
CoreSearch sweep_core(const Items& core, DeclaredRules& rules, const PlainModel& model, std::uint64_t max_steps,
                      const Stop& stop);

// Reports that a core which the search on merged states has refuted has a legal order on unmerged ones.
[[noreturn]] void reject_refutation();

}  // namespace faultline::program
