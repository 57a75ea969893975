#include "own_model.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "pace.hpp"

namespace faultline {

std::optional<SearchResult> in_order_of_invocation(const Items& items, const SpaceFactory& make_space,
                                                   const Budget& budget) {
  constexpr std::size_t most_states = 32;
  SearchResult result{.kind = VerdictKind::valid, .engine = "invocation-order", .reason = {}};
  const std::unique_ptr<Space> space = make_space(items, budget);
  StateId state = space->initial();
  search::Poll poll(budget);
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    if (items[i].completed == none) continue;
    state = space->step(state, items[i].call);
    if (state == refused || poll()) return std::nullopt;
    result.order.push_back(i);
    if (space->held() < most_states) continue;
    std::vector<bool> live(space->ids());
    live[state] = true;
    space->keep(live);
  }
  result.cost.configurations = result.order.size();
  return result;
}

SearchResult search_own_model(const Items& items, const SpaceFactory& make_space, const Budget& budget) {
  if (auto found = in_order_of_invocation(items, make_space, budget)) return std::move(*found);
  return search_generic(items, make_space, budget, GenericEngine::sparing);
}

}  // namespace faultline
