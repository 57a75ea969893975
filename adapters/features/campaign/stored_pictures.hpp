// Reads the pictures of a campaign's findings from the report.json of their runs.
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "attempt.hpp"
#include "reports/campaign_report.hpp"
#include "reports/steps/step_picture.hpp"

namespace faultline::campaign {

// Returns those of the first findings, by id. A run that is missing or damaged has none. A run of version 0.5 or earlier
// has stored none, and is renewed first if `renew` is not empty.
std::map<std::string, reports::StepPicture> stored_pictures(const CampaignReport& report,
                                                            const std::filesystem::path& directory,
                                                            const RenewRun& renew);

}  // namespace faultline::campaign
