// The feature `stores`: it starts a described system, and runs its clients.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature stores_feature();

}  // namespace faultline::cli
