// Missing faults: those that the system could take, but that its machines cannot inject. `doctor` makes the same trials.
//
// A run that asks for such a fault is refused before a node starts. A preset or the default run leaves it out, and the result names it.
#pragma once

#include <faultline/goals.hpp>

#include "run_config.hpp"

namespace faultline::runner {

// Whether this machine can inject the faults of the group in such a run. It says nothing about remote hosts.
// REQUIRES: make_target() has been called, since that may enter a user namespace.
Result<void> machine_can_inject(const RunConfig& config, const std::string& group);
// The entry of a result for a group that was left out for this reason.
TestGoal missing_fault(const std::string& group, const Error& reason);

// Bad input: this machine lacks the run's network, or one of its faults. REQUIRES: as for machine_can_inject().
Result<void> refuse_missing_faults(const RunConfig& config);
// The same for remote hosts, once their agents have answered. Optional groups, and the partitions of a preset, were chosen
// without knowing the hosts, so those are added to FaultConfig::missing instead.
Result<void> settle_faults_with_hosts(RunConfig& config, const live::Machines& hosts);

}  // namespace faultline::runner
