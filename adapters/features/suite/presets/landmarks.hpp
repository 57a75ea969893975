// Landmarks: what the nodes visibly did during a run, each with the trigger that waits for it. --aim takes them.
//
//   {"schema":1,"landmarks":[{"name":"rename snap/*.tmp","on":{"call":"rename","file":"snap/*.tmp"},"times":2}, …],
//    "nodes":3,"groups":["kill"],"aimed":1,"recovery_ms":1400}
//
// `times` is the mean for one node. `groups` are those of the injected faults, and `aimed` counts the aimed ones among them.
// `recovery_ms` is longest_recovery(). `elections_ms` are the times from the loss of a leader to the next one. `episodes`
// are the composed episodes that began, `parts` the words that a preset could have sampled, and `experience` is a
// composed::Experience. Pure.
#pragma once

#include <faultline/report.hpp>

#include "adapters/run/live_run.hpp"

namespace faultline::runner {

Value landmarks_of(const LiveRun& live, const History& history, const RunInfo& run);

// The longest time from a kill to a successful write. If the kill left no majority, the time counts from the restart.
std::optional<Duration> longest_recovery(const History& history, std::size_t nodes);

// A regular expression for the lines that have this log_template(); empty if it has too few words to tell them apart.
std::string pattern_of_template(std::string_view masked);

}  // namespace faultline::runner
