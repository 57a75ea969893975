// The build of the system that a campaign, hunt or suite is about to test.
#pragma once

#include <vector>

#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// `configs` are those of its live runs. The commit is FAULTLINE_COMMIT, that of the checkout which tracks a description,
// or the CI's. Without live runs there is none, so that a simulated result has the same bytes everywhere.
campaign::Build tested_build(const campaign::Matrix& matrix, const std::vector<runner::RunConfig>& configs);

}  // namespace faultline::cli
