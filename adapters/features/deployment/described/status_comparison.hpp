// Compares the members of a described cluster by the digests and the lists in their statuses. It blocks.
#pragma once

#include "adapters/features/deployment/members/member_watch.hpp"
#include "adapters/live/replicas/member_comparison.hpp"

namespace faultline::systems {

// Without `has_digests`, it only waits for the members to catch up, and compares their lists.
members::ComparedMembers compare_statuses(const std::vector<members::MemberEndpoint>& endpoints,
                                          members::MemberSource& source, bool has_digests,
                                          const members::MemberComparison::Options& options);

}  // namespace faultline::systems
