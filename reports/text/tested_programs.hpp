// The programs that a campaign or hunt has tested, for its first screen. Pure.
#pragma once

#include <string>

#include "reports/campaign_report.hpp"

namespace faultline::reports {

// "etcd 3.7.4, simulated raft": each program once, in the order of the matrix. It is escaped, and empty if no run has
// finished.
std::string tested_programs(const CampaignReport& report);

}  // namespace faultline::reports
