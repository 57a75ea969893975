// Balances: an order for a counter that grows and falls by different amounts. Private to checker/.
//
// As in sums.hpp the search goes from event to event and places nothing before a completion asks for it: then, after some of the reads
// under way, what completed. To the sum that a read shows leads any choice of the changes under way; changes that never returned make up
// the rest. Only a few ways are followed, those that used fewest of the latter. So it finds an order or knows nothing: which counters have
// none is left to the general search.
#pragma once

#include <optional>
#include <vector>

#include "sums.hpp"

namespace faultline {

// A legal order, without what was left out; nothing: it found none, or `pulse` is spent.
std::optional<std::vector<std::uint32_t>> search_balances(const SumProblem& problem, Pulse& pulse);

}  // namespace faultline
