// The plan of the faults for a cluster in service, as the user sees it before giving consent.
#pragma once

#include <faultline/live/member_hosts.hpp>

#include "adapters/features/deployment/run/deployment_config.hpp"

namespace faultline::runner {

// The faults and their risks. It contacts nothing. All functions here require that the config has DeploymentConfig::hosts.
std::string fault_plan(const RunConfig& config);
// A line for each member, with its login and process.
std::string host_table(const std::vector<live::remote::MemberHost>& hosts,
                       const std::vector<live::RunningMember>& members);

}  // namespace faultline::runner
