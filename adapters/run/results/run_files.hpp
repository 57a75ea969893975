// The files that a run directory gets once its history has been checked.
#pragma once

#include <faultline/certificate.hpp>
#include <faultline/report.hpp>

#include <filesystem>
#include <optional>

#include "adapters/platform/progress.hpp"

namespace faultline::runner {

// Fills in what every report says of the tool and the machine, and masks the secrets in the options that it quotes.
void describe_tool(ReportInput& input);

// minimal.jsonl, certificate.json, verdict.json, report.json, summary.md, junit.xml and report.html in a run directory, whatever the
// outcome; files that do not apply are removed. Fills in the artefacts of input.run, once there is a verdict to go with them.
Result<void> write_run_files(const std::filesystem::path& directory, ReportInput& input,
                             const std::optional<Certificate>& certificate);
// A file that was asked for: if it could not be written, says so on stderr and notes it in the report, which is printed all the same.
// False if it was not written.
bool keep_or_tell(const Result<void>& written, ReportInput& input, Progress& console);
// The page, piece by piece.
Result<void> write_page(const std::filesystem::path& file, const ReportInput& input);

}  // namespace faultline::runner
