// `--upgrade-to` and `--nemesis upgrade` play the suite's tests of an upgrade, if the system is a described Raft.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

// Returns their schedule, and fits the settings to it. Returns nothing if the run has other faults, or timed upgrades.
std::optional<Schedule> plan_upgrade_run(Settings& settings, Console& console);

}  // namespace faultline::cli
