// The verifier's counting proof for a core of a register, which has too many open operations to search. The
// certificates of version 0.6.0 need it, since they have no prices (priced_sweep.hpp).
//
// Take a value v and a set of values that has it. If a completed operation leaves a value outside the set, and one that
// begins after it sees v, then some other operation has led into the set between the two: a write of one of its values,
// or a cas to one of them from a value outside. That operation was invoked before the second had returned, and had not
// returned before the first was invoked. Where such pairs follow each other in real time, each needs its own. So no
// legal order exists if the operations cannot be shared out among the pairs. If the initial value is outside the set,
// the start can be the first of a pair, as in the search of a core, which also begins with the initial value.
//
// It shares no code with the engines, and trusts nothing but the items.
#pragma once

#include <string_view>

#include "problem.hpp"

namespace faultline {

// True only if the items have no legal order. Items by `invoked`. `kind` is that of kind_in(); the result is false unless
// it and the items are those of a register.
bool value_returns_too_often(const Items& items, std::string_view kind, const Value& initial);

}  // namespace faultline
