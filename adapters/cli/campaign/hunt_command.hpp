// A hunt, whether `faultline hunt` or a campaign file with [hunt] asks for it.
#pragma once

#include "adapters/campaign/ledger/matrix.hpp"
#include "adapters/runner/run_config.hpp"
#include "console.hpp"

namespace faultline::cli {

// Returns the exit code. `toml` is the text of the matrix. REQUIRES: matrix.hunt.
int hunt(campaign::Matrix matrix, const std::string& toml, const Settings& settings, Console& console);

// The command line of `hunt` or `suite`, as a campaign file with [hunt].
struct HuntPlan {
  campaign::Matrix matrix;
  std::string toml;
};
Result<HuntPlan> plan_of_hunt(const Settings& settings, const std::string& budget = {});

// The run whose configuration tells what the hunted system offers.
campaign::RunSpec run_without_faults(const campaign::Matrix& matrix);
// The main one comes first. `config` is that of such a run.
std::vector<std::string> hunted_workloads(const campaign::Matrix& matrix, const runner::RunConfig& config);

}  // namespace faultline::cli
