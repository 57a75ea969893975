// Where the faults that were read from a history's notes may not be those that happened. Not installed.
#pragma once

#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

// Whether the note may be a fault or its end, because it is neither a SystemEvent nor a client's chore.
bool may_concern_fault(const History& history, EventIndex note);

// At most four phrases: about faults that never end, events that ended nothing, events whose meaning is a guess, and
// events that are not understood.
std::vector<std::string> fault_doubts(const History& history);

}  // namespace faultline
