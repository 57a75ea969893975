// The directory of a hunt is a campaign's (folder.hpp), with hunt.json and findings/ID/. Each line of its results.jsonl
// also says how the run was planned, so the matrix follows from the results.
#pragma once

#include <faultline/schedule.hpp>

#include "adapters/features/campaign/pages.hpp"
#include "hunt_state.hpp"

namespace faultline::campaign {

// Nothing if the directory has none.
Result<std::optional<HuntState>> read_hunt_state(const std::filesystem::path& directory);
Result<void> write_hunt_state(const std::filesystem::path& directory, const HuntState& state);

// Writes the schedule of a run to work/NAME.json, and returns that path.
Result<std::string> write_schedule(const std::filesystem::path& directory, const std::string& name,
                                   const Schedule& schedule);

// The newest hunt below `parent` that has this plan and shard, and has not used up its budget.
std::optional<std::filesystem::path> unfinished_hunt_in(const std::filesystem::path& parent, const Matrix& matrix,
                                                        const Shard& shard);

Result<CampaignReport> write_hunt_pages(const Matrix& matrix, const HuntState& state, CampaignPages pages,
                                        Progress& console);

// Merges the states and bundles of the shards into `pages.out`, which has their attempts, and writes its pages.
Result<CampaignReport> merge_hunts(Matrix plan, const std::vector<std::string>& shards, CampaignPages pages,
                                   Progress& console);

}  // namespace faultline::campaign
