// search_generic: the complete search for any model.
//
// The frontier and the depth-first search compete for the answer in slices of steps; the first to decide wins, so the
// result does not depend on clocks or threads. Memory: what is in flight (frontier) plus the depth-first path, which is
// dropped when it takes more than half of what is allowed.
#pragma once

#include <functional>
#include <memory>

#include <faultline/space.hpp>

#include "../problem.hpp"
#include "search/foresight/foresight.hpp"

namespace faultline {

// A factory may end early once the budget says stop; its space is then not used.
using SpaceFactory = std::function<std::unique_ptr<Space>(const Items&, const Budget&)>;

// `sparing` is for a model of one's own. The depth-first search then has a head start, and asks about a move only
// when it makes it.
enum class GenericEngine : std::uint8_t { both, frontier, depth_first, sparing };

// REQUIRES: items by invocation, all positions distinct.
// `removal`: see search/removals.hpp; empty for other objects.
SearchResult search_generic(const Items& items, const SpaceFactory& make_space, const Budget& budget,
                            GenericEngine engine = GenericEngine::both, std::string_view removal = {});

// The function whose open calls may wait until somebody needs them to have happened.
template <Model M>
constexpr std::string_view patient_removal() {
  if constexpr (std::is_same_v<M, Stack>) return "pop";
  if constexpr (std::is_same_v<M, FifoQueue> || std::is_same_v<M, PriorityQueue>) return "dequeue";
  return {};
}

template <Model M>
SearchResult search_generic(const Items& items, const M& model, const Budget& budget,
                            GenericEngine engine = GenericEngine::both) {
  return search_generic(
      items, [&model](const Items& of, const Budget& within) { return search::make_space(model, of, within); }, budget,
      engine, patient_removal<M>());
}

}  // namespace faultline
