// faultline maelstrom: translates Maelstrom's command line into one of `faultline run --target maelstrom`, and runs that.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

int maelstrom_command(const Settings& settings, Console& console);

}  // namespace faultline::cli
