// The feature `suite`: the Raft suite, hunts, presets, and the reading of the messages between nodes.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature suite_feature();

int suite_command(const Request& asked, Console& console);
int hunt_command(const Request& asked, Console& console);

}  // namespace faultline::cli
