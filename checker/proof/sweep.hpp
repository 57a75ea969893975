// The verifier's search for the long cores of cumulative models (cumulative/cumulative.hpp). Private to checker/.
//
// It passes over the completions once, and carries every configuration that the object may be in. At each completion it
// extends them in every way by operations in flight until the completed one is placed. Its cost grows with the length of
// the core and with how many operations overlap, where that of brute_force.hpp grows with the square of the length. It
// shares no code with the engines. Its savings, each justified by an exchange in a given legal order:
//   observers  An operation that changes nothing is placed as soon as the state accepts it.
//   twins      Of open operations that ask the same thing, the one that was invoked first is used.
//   idle       An open operation that leaves the state as it is could be taken out.
//   dominance  A configuration that has used more open operations than an otherwise equal one can do nothing more.
//   passing    No order continues from a state that has passed the completing operation (HasPassed).
//
// Lowe: "Testing for linearizability", 2017, just-in-time linearization.
#pragma once

#include "brute_force.hpp"

namespace faultline {

// If there is no legal order, the result has the longest legal prefix that reaches the first completion that none meets.
BruteForceResult sweep(const PlainModel& model, const Items& items, std::uint64_t max_steps, const Stop& stop = {});

}  // namespace faultline
