// Hints for violations of any model and level that come from the recording: a timeout recorded as `fail`, an
// initial value that was not named, values that differ in type alone. Private to checker/.
//
// A hint is given only if the history, changed as it advises, is no longer refuted. explain/recording.hpp does the
// same for linearizability, one key at a time and in more detail, but only where it knows the model's rules.
#pragma once

#include <faultline/checker.hpp>

namespace faultline {

// Appends at most one hint to the verdict's reason. REQUIRES: the verdict is invalid, and of this history and options.
void add_recording_hint(const History& history, const CheckOptions& options, Verdict& verdict);

// The option that names this initial value, ready for a shell.
std::string initial_option(const Value& value);

}  // namespace faultline
