// What a run with ClockSkewOptions does beyond its random faults. Pure.
#pragma once

#include "nemesis/short_run.hpp"

namespace faultline {

// The opening of a run: the leader's monotonic clock slows down, the leader is cut off, and its wall clock steps back.
// A lease on either clock then outlasts the election of the next leader.
struct SkewedLeader {
  Generator faults;
  Duration length{};  // zero: this run has no such opening
};
SkewedLeader skew_cut_off_leader(std::span<const std::string> names, const NemesisOptions& options, Duration run,
                                 const ClockSkewOptions& skew);

// A jump or a strobe of a clock gets this size, and keeps its direction. Other faults stay as they are.
Fault with_skew_size(Fault fault, Duration size);

}  // namespace faultline
