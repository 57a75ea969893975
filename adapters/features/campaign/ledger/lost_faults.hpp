// Lost faults: those that an earlier result had, and that the machine can no longer inject. Pure.
//
// Such a fault makes a result unknown. A result that has lost a fault counts as having had it, so the next one is unknown
// too, until the machine has the fault again or the user leaves it out.
#pragma once

#include <set>

#include "reports/campaign_report.hpp"

namespace faultline::campaign {

// What a later night has to know of this one: "clock", or "clock in CELL" for a matrix.
std::set<std::string> faults_had_by(const std::vector<CampaignGoals>& tested);

// Makes each missing fault required that is among `earlier`, and says in its reason how to do without it.
void require_lost_faults(std::vector<CampaignGoals>& tested, const std::set<std::string>& earlier);

}  // namespace faultline::campaign
