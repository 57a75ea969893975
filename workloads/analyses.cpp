#include <faultline/analyses.hpp>

namespace faultline {

std::vector<Analysis> analyses_of(const WorkloadInfo& workload) {
  std::vector<Analysis> analyses{Analysis::model, Analysis::nodes};
  if (workload.objects == Objects::transactions) analyses.push_back(Analysis::durability);
  return analyses;
}

}  // namespace faultline
