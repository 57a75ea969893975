// The end of `campaign`, `hunt` and `merge`: the printed result and the exit code.
#pragma once

#include <filesystem>

#include "adapters/cli/console.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::cli {

// `failure` has stopped the runs. A result is stale if it has live runs and all are from before this command; it cannot pass.
int conclude_campaign(const Result<CampaignReport>& report, const std::filesystem::path& out, const Request& asked,
                      Console& console, const std::optional<Error>& failure = {}, bool is_stale = false);

}  // namespace faultline::cli
