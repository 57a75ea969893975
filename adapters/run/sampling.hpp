// What the fault generators need to know of a run.
#pragma once

#include <faultline/nemesis.hpp>

#include "nemesis/clock_promise.hpp"
#include "run_config.hpp"

namespace faultline::runner {

// Without spares.
Nodes node_names(const SystemConfig& system);
suite::ClockPromise clock_promise_of(const SystemConfig& system);
// Whether a correct system gives right answers in this run however its monotonic clocks are skewed, within the drift of
// drawing_of(). One that promises nothing may have a lease.
bool survives_monotonic_skew(const RunConfig& config);
Drawing drawing_of(const RunConfig& config);
// By fault group.
std::map<std::string, Weights, std::less<>> pinned_weights(const FaultConfig& faults);

// Clients that hold leases or poll watches cannot be silenced.
bool takes_load_faults(const WorkloadInfo& workload);

}  // namespace faultline::runner
