// What a history's recording leaves open: which of two reads is wrong, and whether a failure had an effect.
//
// The verdict stays what it is: it is about the history that was given. recording_hints.hpp says what to record otherwise.
#pragma once

#include "registers/key_excerpt.hpp"

namespace faultline {

// The anomaly blames one operation. This adds a sentence if the same engine proves, within the budget, that another read of
// the core may be the wrong one. `items` are those of the key, `core` those that the anomaly was explained with. If
// `excerpt` is not null, `items` are only those that it has.
Anomaly with_other_read(const History& history, const ModelView& model, const Items& items, const Items& core,
                        Anomaly anomaly, const Engine& engine, const Budget& budget,
                        const KeyExcerpt* excerpt = nullptr);

// Whether a live run of Faultline recorded the history. Its keys begin empty, and it has no option --initial.
bool is_of_live_run(const History& history);

// Whether an operation that failed with this error may have had its effect all the same: the answer was lost, the request
// was not refused. Public for tests.
bool proves_nothing(const Value& error);

}  // namespace faultline
