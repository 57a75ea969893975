// How a run gets into a cluster that was running already: by options, files, and the variables that the cluster's own tools read.
//
// A password is never among the settings that are written or printed; see password.hpp.
#pragma once

#include <faultline/live/target_row.hpp>
#include <faultline/result.hpp>

#include "adapters/features/deployment/members/running_target.hpp"
#include "adapters/options/settings.hpp"

namespace faultline::cli {

// Fills in what the environment says (in the variables that the facts name), reads the file of the
// password, and makes paths whole, so that the run can be repeated from anywhere. Bad input: what does not belong together.
Result<void> settle_access(Settings& settings, const live::TargetFacts& facts);

// REQUIRES: settle_access() succeeded.
live::EndpointsOptions endpoints_options(const Settings& settings, const live::TargetFacts& facts);

// The target for a running cluster of a built-in system. It contacts nothing. Bad input: URLs or certificates that cannot be used.
Result<std::unique_ptr<live::RunningTarget>> reach(const live::TargetRow& row, live::EndpointsOptions options);

}  // namespace faultline::cli
