// A hunt, whether `faultline hunt` or a campaign file with [hunt] asks for it.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/features/campaign/ledger/matrix.hpp"

namespace faultline::cli {

// Returns the exit code. `toml` is the text of the matrix. REQUIRES: matrix.hunt.
int hunt(campaign::Matrix matrix, const std::string& toml, const Request& asked, Console& console);

}  // namespace faultline::cli
