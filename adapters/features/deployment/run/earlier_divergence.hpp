// Finds out from earlier run directories whether the members of a running cluster are known to differ.
//
// A user without the root role cannot compare whole stores, and such a run may pass. It must not turn a cluster green
// whose stores differed when they were last compared.
#pragma once

#include <filesystem>
#include <optional>

#include "adapters/features/deployment/members/running_target.hpp"

namespace faultline::runner {

// The latest run beside `own_directory` in which present members had different hashes, unless a later one has found
// all of them equal. A member that was replaced has another id, and does not count.
std::optional<std::filesystem::path> earlier_divergence(const std::filesystem::path& own_directory,
                                                        const live::ClusterState& cluster);

}  // namespace faultline::runner
