// The regression tests that a hunt runs before it searches.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/features/campaign/triage/reproducer.hpp"
#include "adapters/features/suite/hunt/planner.hpp"

namespace faultline::cli {

using SavedFindings =
    std::map<std::string, triage::Reproducer>;  // by the path of the file in its directory, without the extension

// Those in the hunt's directory of tests, or else those for its description in `regressions` beside that.
Result<SavedFindings> read_regressions(const campaign::Matrix& matrix, Console& console);

// Adds their runs to the offer, and writes their schedules below `out`, the hunt's directory.
Result<void> offer_regressions(const SavedFindings& saved, const campaign::Matrix& matrix,
                               const std::filesystem::path& out, campaign::HuntOffer& offer);

}  // namespace faultline::cli
