// Compares the completion of a transaction with its invocation. Pure; private to history/.
//
// A completion may list more writes than the invocation, as an interactive transaction does, and may fill in a value
// that the invocation left nil. An `ok` must not list fewer. An `info` may, because it can record partial progress.
#pragma once

#include <faultline/history.hpp>

namespace faultline::txn {

struct Comparison {
  EventIndex event = none;  // the event whose steps count
  Value dropped = {};       // if not null, the two contradict each other: `event` lacks this write of the invocation
};

Comparison compare_with_invocation(const History& history, OperationIndex operation);

}  // namespace faultline::txn
