// Searches for a legal order of a queue or a stack whose values repeat.
//
// The general search remembers the object's contents with each set of placed operations. A container can hold the same
// elements in exponentially many orders, which only later removals tell apart. These searches never hold the contents. For
// a fixed number of clients, that of the queue takes linear time, and that of the stack polynomial time.
//
// The idea is that of the tool fptlin (solarrabbit99/fptlin), whose algorithms are fixed-parameter tractable. Open
// operations are an addition, and each may multiply the work.
#pragma once

#include <optional>

#include "problem.hpp"

namespace faultline {

// Nullopt if they run out of memory, or open operations take too many steps; the general search may then still succeed.
// REQUIRES: the container is empty at first, every item is an insertion of something other than nil or a removal, and
// none was refused.
std::optional<SearchResult> search_queue(const Items& items, const Budget& budget);
std::optional<SearchResult> search_stack(const Items& items, const Budget& budget);

}  // namespace faultline
