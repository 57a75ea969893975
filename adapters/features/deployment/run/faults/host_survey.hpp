// Finds the members of a cluster in service on their hosts, before any fault. These functions block, and require that the
// config has DeploymentConfig::hosts.
#pragma once

#include <faultline/live/member_hosts.hpp>

#include "fault_rounds.hpp"

namespace faultline::runner {

// `note` gets what earlier runs had left on the hosts. Without a directory for `logs`, it is only a survey.
Result<std::unique_ptr<live::remote::MemberHosts>> reach_hosts(const RunConfig& config, live::RunningTarget& target,
                                                               const std::vector<live::RunningMember>& members,
                                                               const std::filesystem::path& logs,
                                                               const std::function<void(const std::string&)>& note);

// For a plan without a run: reaches the cluster and its hosts, leaves them again, and returns the table of the members.
Result<std::string> survey_hosts(const RunConfig& config);
// The same before many runs. Only the hosts can fail it, since each run reports the state of the cluster by itself.
Result<void> try_hosts(const RunConfig& config);

}  // namespace faultline::runner
