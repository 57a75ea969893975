// A live run with --model-program, which is either the workload `program` or checks properties beside another.
#pragma once

#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// Chooses the workload, and rewrites the command as the run records it. Bad input: options that do not go with it.
Result<void> settle_model_program(Settings& settings);

// Starts the program, if the run has one, and puts its operations and its files into the configuration.
Result<void> add_proposed_workload(const Settings& settings, runner::RunConfig& config);

// Puts a built-in workload on one key, if the description says that the system is one object.
Result<void> settle_only_key(const systems::Description& system, runner::RunConfig& config);

}  // namespace faultline::cli
