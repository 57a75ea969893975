// The search for a model of one's own, whether it is a C++ class, a program or a shared library. Nothing is known of such
// a model, and its steps may be costly. Private to checker/.
#pragma once

#include <optional>

#include "generic.hpp"

namespace faultline {

// A server that performs requests as they arrive mostly keeps the order of invocation, which the depth-first search would
// try last. Trying it costs one step for each operation up to the first that does not fit. Nullopt if one does not.
std::optional<SearchResult> in_order_of_invocation(const Items& items, const SpaceFactory& make_space,
                                                   const Budget& budget);

// That order first, and then GenericEngine::sparing.
SearchResult search_own_model(const Items& items, const SpaceFactory& make_space, const Budget& budget);

}  // namespace faultline
