#include "feature.hpp"

#include <faultline/systems/target.hpp>

#include "adapters/cli/run/feature_hooks.hpp"

namespace faultline::cli {
namespace {

struct StoreHooks final : FeatureHooks {
  void read_options(const Settings& settings, runner::RunConfig& config) const override {
    if (!settings.is_described()) return;
    config.system.make_target = [](const runner::RunConfig& run, live::TargetOptions options) {
      return systems::make_target(*run.system.description, std::move(options), run.workload);
    };
  }
};

}  // namespace

Feature stores_feature() { return {.name = "stores", .hooks = std::make_shared<StoreHooks>()}; }

}  // namespace faultline::cli
