// The forms of `faultline replay` that follow a finding to its fix. Each returns the exit code.
#pragma once

#include "adapters/cli/console.hpp"

namespace faultline::cli {

// --confirm, --bisect, and saved findings: replays each finding until it recurs, or as often as its rate requires.
int confirm_findings(const Request& asked, Console& console);

// --save: writes the finding as a regression test.
int save_finding(const Request& asked, Console& console);

// Whether the argument of `replay` is a saved finding, or a directory of them.
bool names_saved_findings(const std::filesystem::path& source);

}  // namespace faultline::cli
