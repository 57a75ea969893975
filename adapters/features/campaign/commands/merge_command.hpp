// `faultline merge` for the shards of a campaign.
#pragma once

#include "adapters/cli/commands.hpp"
#include "adapters/features/campaign/pages.hpp"

namespace faultline::cli {

// Merges the shards of a hunt, whose campaign file has the text `toml`.
using HuntMerger = std::function<Result<CampaignReport>(const campaign::Matrix& matrix, const std::string& toml,
                                                        const campaign::CampaignPages& pages)>;
int merge_command(const Request& asked, Console& console, const HuntMerger& merge_hunt);

// Makes the merged directory, unless it has results that are not of this matrix.
Result<void> prepare_merged(const std::filesystem::path& out, const campaign::Matrix& matrix, const std::string& toml);

}  // namespace faultline::cli
