// Which faults a cluster in service gets, and which it may get. Pure.
//
// A round is a set of faults that overlap. Each begins on a healthy cluster, and is followed by a quiet one.
#pragma once

#include "adapters/features/deployment/members/running_target.hpp"
#include "adapters/features/deployment/run/deployment_config.hpp"

namespace faultline::runner {

struct TimedFault {
  Duration at{}, lasts{};  // `at` counts from the start of its round
  Fault fault;
  std::uint64_t decision = 0;  // its id in the schedule, if there is one
};

struct FaultRound {
  Duration not_before{};  // since the cluster was first ready for a fault
  std::vector<TimedFault> faults;
  Nodes untouched = {};  // a largest set of voters that the faults neither hit nor separate from each other
};

// Without --clock-skew, the wall clock only steps back, and by no more than this.
inline constexpr Duration largest_default_step = std::chrono::seconds(10);

// With `nemesis.clock.clock=mono`, the monotonic clock runs at this rate instead, and steps forward when the fault ends.
inline constexpr double slowed_rate = 0.2;
bool slows_monotonic_clock(const FaultConfig& faults);

// Bad input: a fault that could damage data, or that could not be undone.
Result<void> check_faults_in_place(const RunConfig& config);

// How long a sampled fault of this group lasts, if the other members serve meanwhile.
Duration usual_fault_time(const FaultConfig& faults, const std::string& group);
// How long the other members get to serve a write, before such a fault is healed all the same.
Duration longest_wait_for_majority(const RunConfig& config);

// How long the others must have served before such a fault ends. A deposed leader can return stale data only after that.
inline constexpr Duration time_for_stale_reads = std::chrono::seconds(2);
// The hosts end a fault by themselves if it has not been healed this long after its time.
inline constexpr Duration time_to_heal = std::chrono::seconds(1);
// The longest that a fault can last which is meant to last `usual`, counting the time to inject it and to heal it.
Duration longest_fault_time(const RunConfig& config, Duration usual);

// A run plays at least so many: one with each fault group, or all of its schedule.
std::size_t least_rounds(const RunConfig& config);
// The round with this number, whose faults name their nodes. The error: it names a node that is no voter, or leaves no
// majority untouched. REQUIRES: with a schedule, the number is below least_rounds().
Result<FaultRound> plan_round(const RunConfig& config, std::size_t number,
                              const std::vector<live::RunningMember>& members);
// Finds those errors before the first fault.
Result<void> check_all_rounds(const RunConfig& config, const std::vector<live::RunningMember>& members);

}  // namespace faultline::runner
