// Shortens the logs of a run's nodes and clients once it has been judged, so that a flood of lines is not kept.
//
// A log of more than 32 MiB keeps its first and its last 8 MiB, and 64 KiB on each side of each finding. A line in the
// log says what is left out.
#pragma once

#include <filesystem>

#include <faultline/report.hpp>
#include <faultline/result.hpp>

namespace faultline::runner {

// REQUIRES: nothing writes to the logs any more. A log that cannot be rewritten stays whole.
Result<void> shorten_logs(const std::filesystem::path& directory, const ReportInput& judged);

}  // namespace faultline::runner
