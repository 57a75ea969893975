// How an etcd daemon is started. Private to adapters/etcd.
//
// etcd ignores its flags beside a configuration file, and not every flag has a key in that file. So the user's settings
// keep their form: a file gives a file, which lies beside the log, and flags give flags. Without any, a run uses a file
// if it has sampled settings, since some of those have no flag in every version.
#pragma once

#include <faultline/live/cluster_target.hpp>

#include "adapters/etcd/releases/release.hpp"
#include "administration.hpp"
#include "certificates.hpp"

namespace faultline::etcd {

// What decides how the daemons of one run are started, beside its options.
struct Launch {
  explicit Launch(UserSettings given) : own(std::move(given)), certificates(own) {}

  const UserSettings own;  // empty on other machines, whose daemons get the user's flags as they are
  RunCertificates certificates;
};

// Returns the sampled settings that this release has, under its names for them. An unknown release gets the newest names.
std::map<std::string, std::uint64_t> tuning_for(const live::TargetOptions& options, const UserSettings& own,
                                                Release release);

live::NodeSpec daemon_spec(const live::TargetOptions& options, const live::NodePlace& self,
                           std::span<const live::NodePlace> all, const Roster& roster, Releases& releases,
                           Launch& launch);

}  // namespace faultline::etcd
