// Whether a running cluster can lose a voter and keep its quorum. Pure.
#pragma once

#include "adapters/features/deployment/members/running_target.hpp"

namespace faultline::runner {

// The error has the count, and the members that are no help. A voter without an endpoint is taken to serve, if it has
// ever started. A cluster that does not list its members passes.
Result<void> check_spare_voter(const live::ClusterState& cluster);
// What that check has to take on trust, with the remedy; empty if nothing.
std::string doubt_about_spare_voter(const live::ClusterState& cluster);
// Such a voter raises the quorum, and gives no vote.
bool has_new_unstarted_voter(const live::ClusterState& before, const live::ClusterState& now);

}  // namespace faultline::runner
