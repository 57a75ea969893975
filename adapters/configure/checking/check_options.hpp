// The options that a live run shares with `faultline check`, which is also built without the rest of adapters/configure.
#pragma once

#include <filesystem>

#include "adapters/options/request.hpp"
#include "adapters/run/results/judge.hpp"

namespace faultline::cli {

using runner::Limits;

// From --threads and --memory-limit.
Limits limits_of(const Request& asked, std::optional<Duration> time_limit, Stopwatch since);

// What {here} stands for in the command of a run: the directory of its description. Empty if it has none.
std::filesystem::path model_directory(const Request& run);
// The command that starts the model program of a run; empty if it has none.
std::string model_command(const Request& run);

}  // namespace faultline::cli
