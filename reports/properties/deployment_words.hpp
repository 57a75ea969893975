// The verdict on a deployment whose command or actions have done no harm. It answers "Did my upgrade work?".
#pragma once

#include <string>

#include <faultline/report.hpp>

namespace faultline::reports {

// Whether the run has executed a command or actions on a running cluster.
bool is_deployment(const ReportInput& input);

// "The cluster survived the command". REQUIRES: is_deployment(), and the run has passed.
std::string deployment_headline(const ReportInput& input);
// "3 of 3 voters; none of the run's 812 acknowledged keys was lost; longest outage 207 ms." It names only what was tested.
std::string deployment_sentence(const ReportInput& input);

}  // namespace faultline::reports
