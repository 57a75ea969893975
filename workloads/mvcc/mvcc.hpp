// The workload `mvcc`: its clients, and how they end. Private to workloads/.
#pragma once

#include <faultline/workload.hpp>

namespace faultline::mvcc_workload {

// Endless, and paced by itself: watches and maintenance do not count towards the rate.
Generator clients(Rng rng, const WorkloadOptions& options, const MvccSettings& settings);
// A last write, a read of all keys by every worker, and polls until each open watch that matches has received that
// write.
Generator ending(const History& history);

}  // namespace faultline::mvcc_workload
