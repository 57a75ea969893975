// The checks of a result as a terminal and a job summary show them: what has passed is counted, and nothing is said twice.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <faultline/properties.hpp>

namespace faultline::reports {

// Of a result that is no pass: a line for each check that was not tested, and one that counts the rest.
//
//   – Replicas hold the same data  not tested: too few sound nodes answered
//   ✓ 9 checks passed; --verbose lists them
//
// A reason that `sentence` has given is left out. Beside a finding, what was not tested is only counted too.
std::string checks_for_terminal(const std::vector<Property>& properties, std::string_view sentence);

// A table of the checks that have something to say, and a fold that counts and lists the others.
std::string checks_for_markdown(const std::vector<Property>& properties);

}  // namespace faultline::reports
