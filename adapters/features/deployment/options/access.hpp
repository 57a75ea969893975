// How a run gets into a cluster that was running already: by options, files, and the variables that the cluster's own tools read.
//
// A password is never among the options that are written or printed; see password.hpp.
#pragma once

#include <faultline/live/target_row.hpp>
#include <faultline/result.hpp>

#include "adapters/features/deployment/members/running_target.hpp"
#include "adapters/options/request.hpp"

namespace faultline::cli {

struct Access {
  live::EndpointsOptions endpoints;
  OptionList options;  // with whole paths, so that the run can be repeated from anywhere
};
// Adds what the environment says, in the variables that the facts name, and reads the file of the password.
// Bad input: what does not belong together.
Result<Access> resolve_access(const Request& asked, const live::TargetFacts& facts);

// The target for a running cluster of a built-in system. It contacts nothing. Bad input: URLs or certificates that cannot be used.
Result<std::unique_ptr<live::RunningTarget>> reach(const live::TargetRow& row, live::EndpointsOptions options);

}  // namespace faultline::cli
