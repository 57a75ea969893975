#include <faultline/live/cluster_target.hpp>

#include "adapters/redis/row.hpp"
#include "row.hpp"

namespace faultline::valkey {

std::unique_ptr<live::Target> make_target(live::TargetOptions options) {
  options.binary = row.facts.program;
  return redis::make_target(std::move(options));
}

}  // namespace faultline::valkey
