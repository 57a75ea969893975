// Upgrades: the faults of an etcd cluster, less the ways back that etcd refuses. Private to adapters/etcd.
//
// Once all members run 3.5 none of them starts as 3.4 any more; within 3.5 every way is open. So the first upgrade to a newer minor version
// rules out what is older: such a fault fails, and says so, before anything is stopped.
//
// Thread rules: as for every FaultPort.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <faultline/fault.hpp>

namespace faultline::etcd {

// "etcd Version: 3.5.16…" is {3, 5}; {0, 0}: it says nothing of the kind.
using Minor = std::pair<int, int>;
Minor minor_in(const std::string& text);
// By running the program.
Minor ask_minor(const std::string& program);

// `minors`: of the two or more versions that upgrades choose from; the first is where the cluster begins. The cluster outlives it.
std::unique_ptr<FaultPort> without_ways_back(FaultPort& cluster, std::vector<Minor> minors);

}  // namespace faultline::etcd
