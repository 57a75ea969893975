// The one target of a hunt or a suite: its options, and how to learn what it offers.
#pragma once

#include <string>
#include <vector>

#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/options/request.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// The target that the command line of `hunt` or `suite` names, with the options and keys that are meant for its runs.
Result<campaign::Subject> tested_target(const Request& asked);
// The seed, workloads and regression tests that such a command line chooses for its first target.
campaign::Hunt chosen_runs(const Request& asked);

// The run whose configuration tells what the system offers. REQUIRES: matrix.hunt.
campaign::RunSpec run_without_faults(const campaign::Matrix& matrix);
// The configuration of such a run, with the faults that the user has named.
runner::RunConfig with_named_faults(const campaign::Matrix& matrix, runner::RunConfig config);
// The main one comes first. `config` is that of such a run.
std::vector<std::string> hunted_workloads(const campaign::Matrix& matrix, const runner::RunConfig& config);

}  // namespace faultline::cli
