// The figures of a history on which Maelstrom's exercises set limits. Pure.
#pragma once

#include <faultline/system_event.hpp>

namespace faultline::maelstrom {

// Returns, in ascending order, how long each element of a set took to become stable: from its acknowledgement, or from the
// first read that had it, until the last read without it began. Elements that the last read lacks are left out.
std::vector<Duration> stable_latencies(const History& history);
// Returns "median 380 ms, 95 % 470 ms, 99 % 490 ms, maximum 510 ms". REQUIRES: they are sorted, and not empty.
std::string quantiles_text(const std::vector<Duration>& latencies);

// Returns a finding if less than this share of the operations succeeded.
std::optional<SystemEvent> lack_of_availability(const History& history, double required);

}  // namespace faultline::maelstrom
