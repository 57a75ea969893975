// The printed result of `campaign` and `merge`.
#pragma once

#include <filesystem>

#include "adapters/cli/console.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::cli {

void print_campaign(const CampaignReport& report, const std::filesystem::path& out, Console& console);

}  // namespace faultline::cli
