// What an invalid verdict hangs on, where people record such histories by mistake. Private to checker/.
#pragma once

#include <string_view>

#include <faultline/checker.hpp>

namespace faultline {

// Checks any history with one model.
using Checker = std::function<Result<Verdict>(const History&, const CheckOptions&)>;
Checker checker_of(std::string_view model);

// A short check, on one thread and without explanations. Its steps are bounded by the size of the history, and by a few
// times the `known_steps` that a similar one took.
VerdictKind check_briefly(const History& history, std::string_view model, CheckOptions options,
                          std::uint64_t known_steps = 0);
VerdictKind check_briefly(const History& history, const Checker& check, CheckOptions options,
                          std::uint64_t known_steps = 0);
// Whether such a check finds no violation and leaves nothing undecided.
bool is_valid_otherwise(const History& history, std::string_view model, CheckOptions options);

// Judges the history of a priority queue again with the other direction, and says so in the verdict's sentence if it is valid then.
// Also adds a hint of recording_hints.hpp. Costs some seconds at most. REQUIRES: verdict.kind is invalid, and these are the history, model and options it is of.
void tell_hinges(const History& history, std::string_view model, const CheckOptions& options, Verdict& verdict);

// Adds a hint if repeatable-read was asked for and is broken while snapshot isolation holds: databases use the name for
// either. REQUIRES: verdict.kind is invalid.
void add_level_hint(Verdict& verdict);

}  // namespace faultline
