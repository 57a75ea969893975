// Reads the pictures of a campaign's findings from the report.json of their runs.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <string>

#include "reports/campaign_report.hpp"
#include "reports/steps/step_picture.hpp"

namespace faultline::campaign {

// Writes the reports of a stored run again, as `faultline report` does.
using RenewRun = std::function<void(const std::filesystem::path& run)>;

// Returns those of the first findings, by id. A run that is missing or damaged has none. A run of version 0.5 or earlier
// has stored none, and is renewed first if `renew` is not empty.
std::map<std::string, reports::StepPicture> stored_pictures(const CampaignReport& report,
                                                            const std::filesystem::path& directory,
                                                            const RenewRun& renew);

}  // namespace faultline::campaign
