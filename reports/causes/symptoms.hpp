// Files the symptoms that one episode left on one node under one finding. Pure.
//
// Wrong data is one finding, and is reported as different digests, or else as a lost write, or else as the earliest
// other anomaly. Lack of service is a second finding, which covers stalls, lagging followers and a missing failover.
// Crashes, broken invariants and different lists of members are not grouped.
#pragma once

#include <faultline/finding.hpp>

namespace faultline::reports {

// Sets Finding::symptom_of. The finding that it names may itself be the symptom of a broken rule, but of nothing else.
std::vector<Finding> with_symptoms_marked(const History& history, std::vector<Finding> findings);

}  // namespace faultline::reports
