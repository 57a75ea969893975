// Keeps the commands in reports working after their directory has moved, and links them to its index.
//
// A page that is opened from a disk corrects its commands by script. These functions are for readers without one.
#pragma once

#include <faultline/result.hpp>

#include <filesystem>

#include "reports/campaign_report.hpp"

namespace faultline::campaign {

// If the campaign lies below the working directory, its commands name it from there. They then work in any checkout
// into which it is unpacked as a CI artifact.
CampaignReport with_relative_commands(CampaignReport report);

// Makes the reports of all runs and bundles below `directory` name the place where they are now. A path that needs
// quotes is escaped differently in each format, and is left to the page's script.
Result<void> readdress_reports(const std::filesystem::path& directory);

// Adds a link to `directory`/index.html to the page of each run and bundle in it that has none yet.
Result<void> link_reports_to_index(const std::filesystem::path& directory);

}  // namespace faultline::campaign
