// The feature `maelstrom`: nodes that are written for Jepsen's Maelstrom. docs/your-store/maelstrom.md is the manual.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature maelstrom_feature();

// Takes Maelstrom's own command line.
int maelstrom_command(const Request& asked, Console& console);

}  // namespace faultline::cli
