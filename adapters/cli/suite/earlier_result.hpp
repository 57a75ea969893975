// What `faultline suite` takes from the suite.json of an earlier run, for --failed and --baseline.
#pragma once

#include <filesystem>

#include "adapters/campaign/suite/suite_cases.hpp"
#include "options/settings.hpp"

namespace faultline::cli {

// The result is that in --out, or else the newest of this system. If it leaves nothing open, all cases are played.
// Bad input: there is no result.
Result<campaign::SuiteCases> cases_to_play_again(campaign::SuiteCases cases, const Settings& settings,
                                                 const std::string& system);

// Sets the baseline of the matrix, and makes its findings known: they are not the doing of the change under test.
// `path` is a suite's directory or its suite.json. Bad input: it is no whole result of this system.
Result<void> add_baseline(campaign::Matrix& matrix, std::filesystem::path path);

}  // namespace faultline::cli
