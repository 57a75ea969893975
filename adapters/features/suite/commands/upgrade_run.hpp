// `--upgrade-to` and `--nemesis upgrade` play the suite's tests of an upgrade, if the system is a described Raft.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

struct UpgradeRun {
  Request request;
  std::optional<Schedule> schedule = {};  // of those tests; nothing if the run has other faults, or timed upgrades
};
UpgradeRun plan_upgrade_run(Request asked, Console& console);

}  // namespace faultline::cli
