// The feature `redis`: --target redis.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature redis_feature();

}  // namespace faultline::cli
