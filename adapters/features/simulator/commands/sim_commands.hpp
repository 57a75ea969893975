// The subcommands of the simulator. Each returns the exit code.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

int sim_command(const Request& asked, Console& console);
// `of_live_faults` does --faults of a live run.
int shrink_command(const Request& asked, Console& console, const std::function<int()>& of_live_faults);
int shrink_simulation(const std::filesystem::path& scenario, const Request& asked, Console& console);

}  // namespace faultline::cli
