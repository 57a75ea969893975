// What `faultline suite` takes from the suite.json of an earlier run, for --failed and --baseline.
#pragma once

#include <filesystem>

#include "adapters/features/suite/planning/compare/failed_cases.hpp"
#include "adapters/options/request.hpp"

namespace faultline::cli {

// It reads the result in --out, or else those of this system back to its last whole suite.
// Bad input: there is no result.
Result<campaign::FailedCases> cases_to_play_again(campaign::SuiteCases cases, const Request& asked,
                                                  const std::string& system);

// Sets the baseline of the matrix, and makes its findings known: they are not the doing of the change under test.
// `path` is a suite's directory or its suite.json. Bad input: it is no whole result of this system, or it is in `out`.
Result<void> add_baseline(campaign::Matrix& matrix, std::filesystem::path path, const std::filesystem::path& out);

}  // namespace faultline::cli
