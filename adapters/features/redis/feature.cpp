#include "feature.hpp"

#include "adapters/configure/supplies.hpp"
#include "target.hpp"

namespace faultline::cli {
namespace {

Result<Request> defaults_of_redis(const Request& asked, const WorkloadInfo& /*workload*/, std::size_t /*nodes*/) {
  return Request().including({asked.nemesis.with("kill,pause")});
}

TargetParts parts_of_redis(const Request& /*stored*/, const WorkloadInfo& /*workload*/) {
  return {[](const runner::RunConfig& /*run*/, live::TargetOptions options) {
    return redis::make_target(std::move(options));
  }};
}

}  // namespace

Feature redis_feature() {
  const Supplies supplies{.target_defaults = defaults_of_redis, .target_parts = parts_of_redis};
  return {.name = "redis", .supplies = std::make_shared<Supplies>(supplies)};
}

}  // namespace faultline::cli
