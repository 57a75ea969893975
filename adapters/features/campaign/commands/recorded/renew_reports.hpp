// What `faultline report` does to a live run, for a subcommand that prints a result of its own.
#pragma once

#include <faultline/result.hpp>

#include <filesystem>

namespace faultline::cli {

// It leaves a simulated run alone, since only the build that recorded it can repeat it.
Result<void> renew_reports(const std::filesystem::path& run);

}  // namespace faultline::cli
