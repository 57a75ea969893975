// Lets a built-in target name the known bugs that the findings of a run match. Only their sentences change.
#pragma once

#include <faultline/report.hpp>

#include "run_config.hpp"

namespace faultline::runner {

void name_known_bugs(const SystemConfig& system, ReportInput& input);

}  // namespace faultline::runner
