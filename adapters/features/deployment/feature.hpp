// The feature `deployment`: clusters that are already running, nodes on remote hosts, and the user's own faults.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature deployment_feature();

}  // namespace faultline::cli
