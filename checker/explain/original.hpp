// Questions about the operations of a key as they were recorded.
//
// A core proves that there is no legal order, but it is not what happened: an acknowledged change may be optional in it,
// or left out. So a sentence says what the object held only if the answers here confirm it.
#pragma once

#include "shrink.hpp"

namespace faultline {

// The operations that began before the event `last`, with their results and deadlines. Changes that began while those
// were in flight are added as optional. This is a relaxation of the items.
Items begun_before(const ModelView& model, const Items& items, EventIndex last);

// Whether all recorded changes up to the end of the core, and the core's reads, would have a legal order if `read` had
// taken place before the event `by`. Then its value is an old one, and no change is to blame. False if a short search
// cannot tell.
bool was_right_before(const ModelView& model, const Items& items, const Core& core, OperationIndex read, EventIndex by,
                      const Engine& engine, const Budget& budget);

// The changes that made the state which `observer` met, if real time leaves them one order and that order is legal.
std::optional<Items> forced_changes(const ModelView& model, const Items& items, const Item& observer);

}  // namespace faultline
