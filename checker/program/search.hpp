// The search for a legal order under a model program. Private to program/.
//
// If the program asks for a preview, the search runs on the states that it merges. An order that is found in this way is
// replayed on unmerged states before it is returned, so `valid` never rests on the merging.
#pragma once

#include <cstdint>
#include <memory>

#include "cumulative/cumulative.hpp"
#include "declared_rules.hpp"
#include "problem.hpp"
#include "proof/brute_force.hpp"
#include "search/generic.hpp"

namespace faultline::program {

// Every function throws as the rules do, and throws Failure if a replay fails.
class OrderSearch {
 public:
  explicit OrderSearch(const std::shared_ptr<DeclaredRules>& rules) : rules_(rules), model_(program_model, rules) {}

  SearchResult run(const Items& items, const Budget& budget);
  // What an explanation shows of a core. Where the unmerged states are too many, it is the furthest order on merged ones,
  // if that also ends on unmerged ones. REQUIRES: the program asks for a preview.
  BruteForceResult longest_prefix(const Items& core, std::uint64_t max_steps, const Stop& stop);

 private:
  [[nodiscard]] SpaceFactory spaces() const;
  SearchResult search_merged(const Items& items, const Budget& budget);
  EventIndex first_refuted_completion(const Items& items, EventIndex died_at, const Budget& budget);
  [[nodiscard]] bool is_stuck(const Items& items, const SearchResult& refutation) const;

  std::shared_ptr<DeclaredRules> rules_;
  PlainModel model_;
  // An explanation asks about its core several times, and a new preview would make every answer be asked again.
  Items last_refuted_;
  SearchResult last_refutation_;
};

}  // namespace faultline::program
