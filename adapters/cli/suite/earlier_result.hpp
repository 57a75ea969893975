// `faultline suite --failed`: chooses the cases by the suite.json of the last run.
#pragma once

#include "adapters/campaign/suite/suite_cases.hpp"
#include "options/settings.hpp"

namespace faultline::cli {

// The result is that in --out, or else the newest of this system. If it leaves nothing open, all cases are played.
// Bad input: there is no result.
Result<campaign::SuiteCases> cases_to_play_again(campaign::SuiteCases cases, const Settings& settings,
                                                 const std::string& system);

}  // namespace faultline::cli
