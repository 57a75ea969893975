// Durability, which is separate from isolation: a history that loses its last commits can still be serializable. Pure.
#pragma once

#include <vector>

#include <faultline/system_event.hpp>

namespace faultline {

// Acknowledged appends of transactions that are in no final read of their key. A final read is one that was invoked after
// every transaction that writes had been invoked and, unless it stayed open, had completed. A key without one has lost
// nothing, and an element that any final read shows was at most stale.
struct LostAppends {
  std::size_t count = 0;
  std::vector<Value> keys;
  SystemEvent event;  // of the kind lost_writes, at the acknowledgement of the first. REQUIRES: count > 0
};
// Linear in the history. Operations that are no lists of steps are ignored.
LostAppends lost_appends(const History& history);

}  // namespace faultline
