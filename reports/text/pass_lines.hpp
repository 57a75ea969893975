// What a terminal says of a pass below its verdict and sentence: three lines at most, the most important ones. --verbose
// and the page have all of it. Pure.
#pragma once

#include <string>
#include <vector>

#include "reports/conclusion.hpp"

namespace faultline::reports {

struct LabelledLine {
  std::string label;  // "not tested:"
  std::string text;   // escaped
};

std::vector<LabelledLine> pass_lines(const Conclusion& conclusion);

// What a deployment's command did to the cluster; empty for any other run.
std::string effect_of(const ReportInput& input);

}  // namespace faultline::reports
