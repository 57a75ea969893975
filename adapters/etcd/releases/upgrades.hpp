// etcd's rules for a change of version. Private to adapters/etcd.
//
// Within a minor version every change is allowed. Otherwise a cluster moves by one minor version at a time, and
// finishes one move before the next. From 3.6 on it can move back, after a request to the downgrade API.
#pragma once

#include "adapters/etcd/control/administration.hpp"
#include "release.hpp"

namespace faultline::etcd {

// A downgrade changes the format of the data, so it is forbidden where the data may be the user's.
enum class Downgrades : std::uint8_t { forbidden, allowed };

// Both return bad input for what etcd does not support. Nothing is ruled out for a release that is unknown.
Result<void> check_step(Release from, Release to, Downgrades downgrades);
// The cluster begins with the first of the releases, and may pass through the others.
Result<void> check_reachable(const std::vector<Release>& releases, std::size_t version, Downgrades downgrades);

// Fills in those that concern versions.
live::Procedures version_procedures(const GatewayAt& at, const std::shared_ptr<Releases>& releases,
                                    Downgrades downgrades);

// Makes the step that adds a member fail while a downgrade is enabled. A new member could not start then, and etcd would
// wait for its version before it ends the downgrade.
live::MembershipControl::Step after_any_downgrade(live::MembershipControl::Step add, const GatewayAt& at,
                                                  const std::shared_ptr<Releases>& releases);

}  // namespace faultline::etcd
