// The write order that causal consistency demands, found with vector clocks. Pure.
//
// A transaction's clock holds, for each session, the last writer of that session in the transaction's causal past.
// The cost is that of the clocks, at most transactions × writing sessions. It does not depend on how stale a read is.
#pragma once

#include "graph.hpp"

namespace faultline::txn {

// `reader` read the version `read` although the version `known` was in its causal past, so `known` must come first.
struct CausalDemand {
  Id known = none, read = none, reader = none;
};

// Every demand that the others and causality do not imply. Nullopt if that takes more than `steps` of the budget.
// REQUIRES: `order` holds the committed transactions, each after its session and after the writers that it read.
std::optional<std::vector<CausalDemand>> causal_demands(const Index& index, std::span<const Id> order, Budget& budget,
                                                        std::uint64_t steps);

}  // namespace faultline::txn
