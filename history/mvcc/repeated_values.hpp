// Tells apart the puts of one value to one key, as a client makes them that retries after a timeout. Pure.
#pragma once

#include <map>

#include "operations.hpp"

namespace faultline::mvcc {

// The puts of each repeated value in the order of their invocations, by the first of them.
using RepeatedPuts = std::map<WriteId, std::vector<WriteId>>;

// Replies name the first put of each value. This points them to the put that made the revision which they show.
// It returns a put that cannot be told from another, or none.
WriteId resolve_repeated_values(Operations& all, const RepeatedPuts& repeated);

}  // namespace faultline::mvcc
