// A deterministic run, repeated from its directory.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

// Makes this process and its children use the kernel that the run had.
Result<void> use_recorded_kernel(const std::filesystem::path& recorded, Console& console);
// Runs it again and compares. Returns the run's exit code, or 3 if the replay is not what the directory holds.
int replay_exactly(Request asked, const std::filesystem::path& recorded, Console& console);

}  // namespace faultline::cli
