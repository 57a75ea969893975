// The analyses that apply to the history of a workload.
#pragma once

#include <faultline/analysis.hpp>
#include <faultline/workload.hpp>

namespace faultline {

std::vector<Analysis> analyses_of(const WorkloadInfo& workload);

}  // namespace faultline
