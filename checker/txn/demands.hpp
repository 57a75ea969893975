// What levels demand beyond the arcs that follow from the index. Each takes a sorted graph, and adds only arcs that its order breaks.
#pragma once

#include "graph.hpp"

namespace faultline::txn {

// Read uncommitted: writers in the order of the lists.
Cycles order_as_listed(const Index& index, Graph& graph, Budget& budget);
// Read atomic, causal and the guarantees of a session: nobody reads behind what they know.
Cycles order_as_known(const Index& index, const Level& level, Graph& graph, Budget& budget);
// Snapshot isolation and serializability: finds an order for writes whose order nobody has seen.
Cycles order_writes(const Index& index, Graph& graph, Budget& budget);

}  // namespace faultline::txn
