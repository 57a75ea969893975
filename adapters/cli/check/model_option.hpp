// The option --model-program.
#pragma once

#include <filesystem>
#include <string>

#include "adapters/options/settings.hpp"

namespace faultline::cli {

// The options with which `check` or `shrink` reads a history and checks it against its model. If a built-in model is
// named beside the program, they lack --model-program, so that this model gives the verdict that it would give alone.
Settings settings_of_model(Settings given);

// The options with the model and the consistency level of a run, unless they name others.
Settings with_model_of_run(Settings given, const Settings& run);

// Bad input if the options of `check` or `shrink` name a model program and something that only other models take.
Result<void> check_model_options(const Settings& settings);

// What {here} stands for in the command of a run: the directory of its description. Empty if it has none.
std::filesystem::path model_directory(const Settings& run);
// The command that starts the model program of a run; empty if it has none.
std::string model_command(const Settings& run);

}  // namespace faultline::cli
