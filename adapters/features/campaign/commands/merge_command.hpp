// `faultline merge` for the shards of a campaign or hunt.
#pragma once

#include "adapters/cli/commands.hpp"
#include "adapters/features/campaign/pages.hpp"

namespace faultline::cli {

// Merges what the shards of a hunt have beside their attempts, which are merged already, and writes the pages.
using HuntMerger = std::function<Result<CampaignReport>(campaign::Matrix plan, const campaign::CampaignPages& pages)>;
int merge_command(const Request& asked, Console& console, const HuntMerger& merge_hunt);

}  // namespace faultline::cli
