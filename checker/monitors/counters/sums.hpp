// Sums: an order for a counter that only grows, by different amounts. Private to checker/.
//
// The search goes from event to event and places nothing before a completion asks for it. As the counter only grows, reads are met in the
// order of what they show, and none can be passed by; so what there is to know of a way to come here is the sum, and which of the changes
// under way are in it. From one sum to the next that is read leads any choice of these; of equal amounts the one that returns first is
// taken first (exchange). Changes that never returned make up the rest: they fit everywhere, and which of them were used would multiply.
// So there are two ways to go, both sound:
//   counted   each of them is used once, and of two ways to the same place one is followed. Where one survives it is a legal order.
//   melted    they are one amount of which any part may be used. Every legal order is one here, too; so if none survives, there is none.
//             A way that used more of it, and less of the changes under way, is dropped: the other can imitate it later.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "monitors/pulse.hpp"
#include "monitors/ranks.hpp"

namespace faultline {

struct SumProblem {
  const Items& items;
  const Ranks& ranks;
  std::vector<std::int64_t>
      numbers;  // by item: the amount of a change (0: left out), or what a read shows beyond the initial value
  std::vector<bool> reads;  // by item
};

struct SumResult {
  std::optional<std::vector<std::uint32_t>> order;  // a legal one, without what was left out
  EventIndex died_at = none;                        // there is none, as the history up to here shows
};

// Neither an order nor an end: it does not know, or `pulse` is spent. REQUIRES: no amount is negative.
SumResult search_sums(const SumProblem& problem, Pulse& pulse);

}  // namespace faultline
