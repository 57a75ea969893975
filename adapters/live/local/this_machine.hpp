// This machine as the Machines of a cluster: daemons are children of the harness, their data lies in one scratch folder, their logs in
// the run directory, and they are joined by namespaces or the fault proxy. The runner asks it which faults it can inject.
#pragma once

#include <faultline/live/local_cluster.hpp>

namespace faultline::live {

std::shared_ptr<Machines> this_machine(const LocalClusterOptions& options);

}  // namespace faultline::live
