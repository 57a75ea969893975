#include "feature.hpp"

#include <faultline/systems/target.hpp>

#include "adapters/configure/supplies.hpp"

namespace faultline::cli {

Feature stores_feature() {
  const auto parts = [](const Request& /*stored*/, const WorkloadInfo& /*workload*/) {
    return TargetParts{[](const runner::RunConfig& run, live::TargetOptions options) {
      return systems::make_target(*run.system.description, std::move(options), run.workload);
    }};
  };
  return {.name = "stores", .supplies = std::make_shared<Supplies>(Supplies{.target_parts = parts})};
}

}  // namespace faultline::cli
