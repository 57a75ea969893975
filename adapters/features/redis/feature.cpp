#include "feature.hpp"

#include "adapters/cli/run/feature_hooks.hpp"
#include "adapters/options/catalogue.hpp"
#include "target.hpp"

namespace faultline::cli {
namespace {

struct RedisHooks final : FeatureHooks {
  void read_options(const Settings& /*settings*/, runner::RunConfig& config) const override {
    if (config.system.row->facts.name != redis_row.facts.name) return;
    config.system.make_target = [](const runner::RunConfig& /*run*/, live::TargetOptions options) {
      return redis::make_target(std::move(options));
    };
  }
};

}  // namespace

Feature redis_feature() { return {.name = "redis", .hooks = std::make_shared<RedisHooks>()}; }

}  // namespace faultline::cli
