// The option --model-program.
#pragma once

#include "adapters/configure/checking/check_options.hpp"

namespace faultline::cli {

// The options with which `check` or `shrink` reads a history and checks it against its model. If a built-in model is
// named beside the program, they lack --model-program, so that this model gives the verdict that it would give alone.
Request settings_of_model(Request given);

// The options with the model and the consistency level of a run, unless they name others.
Request with_model_of_run(Request given, const Request& run);

// Bad input if the options of `check` or `shrink` name a model program and something that only other models take.
Result<void> check_model_options(const Request& asked);

}  // namespace faultline::cli
