// Histories whose values are [key value], as jepsen.independent and Maelstrom record them. Pure; not installed.
#pragma once

#include <variant>

#include "rewritten.hpp"

namespace faultline {

// Whether an invocation makes sense only as [key value]: a read of [key nil], or a transaction [key [step …]]. A cas of
// [key [from to]] counts if every other invocation is a pair too.
bool has_independent_keys(const History& history);

// The history as ReadOptions::independent reads it. The doubt names an event that is no [key value].
// REQUIRES: no event has a key.
std::variant<Rewritten, Doubt> split_into_keys(const History& history);

}  // namespace faultline
