// The feature `setup`: the subcommands that prepare a machine or a system for its first run, and the reference.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

int doctor_command(const Request& asked, Console& console);
int doctor_system(const Request& asked, Console& console);
int init_command(const Request& asked, Console& console);
int init_night(const Request& asked, Console& console);
int targets_command(const Request& asked, Console& console);
int reference_command(const Request& asked, Console& console);

inline Feature setup_feature() {
  return {.name = "setup",
          .commands = {{"doctor", doctor_command},
                       {"init", init_command},
                       {"targets", targets_command},
                       {"reference", reference_command}}};
}

}  // namespace faultline::cli
