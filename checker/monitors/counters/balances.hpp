// Balances: an order for a counter that changes by different amounts. Private to checker/.
//
// A beam search. As in sums.hpp it goes from event to event and places nothing before a completion asks for it: then, after some of the
// reads under way, what completed. To the sum that a read shows lead the changes under way that return first; changes that never returned
// make up the rest. Only the ways that leave most open are followed; where none survives, it goes back a little and follows more. So it
// finds an order or knows nothing: which counters have none is left to sums.hpp and the general search.
#pragma once

#include <optional>
#include <vector>

#include "sums.hpp"

namespace faultline {

// A legal order, without what was left out; nothing: it found none, or `pulse` is spent.
std::optional<std::vector<std::uint32_t>> search_balances(const SumProblem& problem, Pulse& pulse);

}  // namespace faultline
