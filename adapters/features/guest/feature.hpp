// The feature `guest`: --deterministic executes a run inside a kernel with virtual time.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature guest_feature();

}  // namespace faultline::cli
