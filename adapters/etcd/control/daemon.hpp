// How an etcd daemon is started. Private to adapters/etcd.
//
// The workload `mvcc` samples settings that have no flag in every version, so its daemons read a configuration file,
// which lies beside their log. etcd ignores all flags then; with flags of the user's own, or on other machines, it gets
// flags alone.
#pragma once

#include <faultline/live/cluster_target.hpp>

#include "administration.hpp"

namespace faultline::etcd {

live::NodeSpec daemon_spec(const live::TargetOptions& options, const live::NodePlace& self,
                           std::span<const live::NodePlace> all, const Roster& roster);

}  // namespace faultline::etcd
