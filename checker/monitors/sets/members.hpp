// Members: sets whose elements come and go. Private to checker/.
//
// Each element is an object of its own, there or not, and for operations on single elements that is all: the set has a legal order if and
// only if each element has (locality). What ties them together are reads of the whole set: at one moment all elements must be as it says.
//
// The search goes from event to event and places nothing before a completion asks for it. It carries along, for each element, its *lives*:
// every way it can have come so far. Lives are independent of each other, so they are not multiplied; only where a read of the whole set may
// come before or after something else there is a *world* for each. Of one life:
//   hidden   An addition or removal need not be seen: just before the next one, or while it changes nothing, it goes unnoticed. What was so
//            since it was invoked may return at any time; what was not (`owed`) must be seen when it returns.
//   moves    The element changes when a completion needs that: a read at its return, or at that of a change a read which must come first.
//            Of changes that do the same the one that returns first is taken, and one that never returned last: it has no deadline.
// Lives and worlds that another one can imitate are dropped. If too many worlds are left, the likely ones are followed; then nothing is
// proved if they fail, but for one thing: a set has no order if one of its elements, for itself, has none.
#pragma once

#include <optional>
#include <vector>

#include "problem.hpp"

namespace faultline {

// add e, remove e, contains e (output: boolean), read (output: all elements). nullopt: cannot decide.
std::optional<SearchResult> monitor_members(const Items& items, const std::vector<Value>& initial,
                                            const Budget& budget);

}  // namespace faultline
