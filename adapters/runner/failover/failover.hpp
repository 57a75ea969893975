// Whether a connected majority kept serving writes while the other nodes were cut off, paused or killed. Pure.
//
// It judges only what no correct Raft may do. The majority must hear each other in both directions and nobody else in
// either, since a one-way link can keep a useless leader in office. Each of its nodes must have been asked for a write.
// Nothing is judged after a crash, or after a fault that may have a lasting effect, such as one of disks or members.
#pragma once

#include <faultline/fault.hpp>
#include <faultline/goals.hpp>
#include <faultline/system_event.hpp>

namespace faultline::runner {

struct FailoverRecord {
  std::uint64_t served = 0;  // how often such a majority served a write
  // The first time that one served none for longer than the limit.
  std::optional<SystemEvent> outage = {};
};

// The limit for a system that promises none. An outage of that length gets a line under the verdict, and is no finding.
inline constexpr Duration notable_outage = std::chrono::seconds(5);

FailoverRecord check_failover(const History& history, const std::vector<NodeName>& nodes, Duration limit);
// `is_promised`: the outage, if there is one, is a finding.
TestGoal failover_goal(const FailoverRecord& record, bool is_promised);

}  // namespace faultline::runner
