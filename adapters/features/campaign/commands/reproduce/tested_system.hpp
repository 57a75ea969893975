// Which copy of the system a replay tests: the one that the command line names, the one at the recorded path, or the
// copy in a bundle.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/features/campaign/triage/reproducer.hpp"

namespace faultline::cli {

// Applies the options of `replay` to the recorded ones, and says which copy that is. A bundle's own copy is used only
// for a plain replay, because a fix is never in it. Returns whether the system or its options have visibly changed.
Result<bool> choose_tested_system(Request& run, const std::filesystem::path& source, const Request& asked,
                                  Console& console);

// How many runs of this system may go side by side: --parallel in `asked`, unless its nodes exist only once.
std::size_t trials_at_once(const Request& run, const Request& asked, Console& console);

}  // namespace faultline::cli
