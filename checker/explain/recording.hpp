// What a violation owes to how the history was recorded rather than to the system: answers that were lost and recorded as
// fail, values that differ by their type alone, an initial value that nobody named.
//
// Nothing here is guessed. The same engine judges the key again, recorded as it may have been meant; only what it then
// proves is said, within the budget. The verdict stays what it is: it is about the history that was given.
#pragma once

#include <string>

#include "registers/key_excerpt.hpp"

namespace faultline {

// Adds a sentence to the anomaly's own, if there is one to add. `items` are those of the key, `core` those that the
// anomaly was explained with. If `excerpt` is not null, `items` are only those that it has.
Anomaly with_recording_remark(const History& history, const ModelView& model, const Items& items, const Items& core,
                              Anomaly anomaly, const Engine& engine, const Budget& budget,
                              const KeyExcerpt* excerpt = nullptr);

// Whether a live run of Faultline recorded the history. Its keys begin empty, and it has no option --initial.
bool is_of_live_run(const History& history);

// Whether an operation that failed with this error may have had its effect all the same: the answer was lost, the request
// was not refused. Public for tests.
bool proves_nothing(const Value& error);

}  // namespace faultline
