// How an etcd daemon is started. Private to adapters/etcd.
//
// Some sampled settings have no flag in every version, so the daemons of a run that has them read a configuration file,
// which lies beside their log. etcd ignores all flags then; with flags of the user's own, or on other machines, it gets
// flags alone.
#pragma once

#include <faultline/live/cluster_target.hpp>

#include "adapters/etcd/releases/release.hpp"
#include "administration.hpp"

namespace faultline::etcd {

// Returns the sampled settings that this release has, under its names for them. An unknown release gets the newest names.
std::map<std::string, std::uint64_t> tuning_for(const live::TargetOptions& options, Release release);

live::NodeSpec daemon_spec(const live::TargetOptions& options, const live::NodePlace& self,
                           std::span<const live::NodePlace> all, const Roster& roster, Releases& releases);

}  // namespace faultline::etcd
