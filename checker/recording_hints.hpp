// Hints for violations of any model and level that come from the recording: a timeout recorded as `fail`, an
// initial value that was not named, values that differ in type alone. Private to checker/.
//
// A hint is given only if the history, changed as it advises, is no longer refuted. Linearizability holds key by key, so
// there only the refuted key is checked again, and a large history gets its hints too.
#pragma once

#include "hinges.hpp"

namespace faultline {

// Appends at most one hint to the reason of a verdict that has an anomaly. REQUIRES: `check` has reached the verdict for
// this history and these options.
void add_recording_hint(const History& history, const Checker& check, const CheckOptions& options, Verdict& verdict);

// The same for a model that is not of the catalogue, and so may fail on a value that it does not expect. The only hint is
// that on timeouts, and only for calls whose arguments look like those that the model has already taken.
void add_timeout_hint(const History& history, const Checker& check, const CheckOptions& options, Verdict& verdict);

}  // namespace faultline
