// Checks the outputs that a command names against its inputs and against what is there; see adapters/platform/outputs.hpp.
#pragma once

#include "request.hpp"

namespace faultline::cli {

// All options of the table that name an output, whether they are given or have a default.
Result<void> check_outputs(const VerbSpec& verb, const Request& asked);
// One output whose path or kind the subcommand has chosen.
Result<void> check_output(const std::filesystem::path& path, Output kind, const Request& asked);

// Whether one of these options names the file or pipe that standard output is.
bool has_output_on_stdout(const Request& asked);

}  // namespace faultline::cli
