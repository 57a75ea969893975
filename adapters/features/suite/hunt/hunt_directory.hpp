// The directory of a hunt is a campaign's (folder.hpp), with hunt.json and findings/ID/. Each line of its results.jsonl
// also says how the run was planned, so the matrix follows from the results.
#pragma once

#include <faultline/schedule.hpp>

#include "adapters/features/campaign/pages.hpp"
#include "hunt_state.hpp"

namespace faultline::campaign {

// Copies a shard's directory into the merged one, without links. It need not exist.
Result<void> copy_tree(const std::filesystem::path& from, const std::filesystem::path& to);

// Adds the runs in the directory to the matrix, and returns their records. A directory without results has none.
Result<std::vector<Record>> add_recorded_runs(Matrix& matrix, const std::filesystem::path& directory);

inline constexpr const char* interrupted_stage = "an interrupted run";

// A run that the planner has not chosen, as the verdict.json in its run directory describes it. It has no id.
RunSpec unplanned_run(const Matrix& matrix, const std::filesystem::path& run);
// The runs in the directory that the matrix lacks, because the hunt was stopped or killed during them, by their numbers.
std::multimap<std::uint64_t, RunSpec> unlisted_runs(const Matrix& matrix, const std::filesystem::path& directory);

// Nothing if the directory has none.
Result<std::optional<HuntState>> read_hunt_state(const std::filesystem::path& directory);
Result<void> write_hunt_state(const std::filesystem::path& directory, const HuntState& state,
                              const FindingTally& tally);

// Writes the schedule of a run to work/NAME.json, and returns that path.
Result<std::string> write_schedule(const std::filesystem::path& directory, const std::string& name,
                                   const Schedule& schedule);

// The newest hunt below `parent` that has this plan and shard, and has not used up its budget.
std::optional<std::filesystem::path> unfinished_hunt_in(const std::filesystem::path& parent, const Matrix& matrix,
                                                        const Shard& shard);

Result<CampaignReport> write_hunt_pages(const Matrix& matrix, const HuntState& state, CampaignPages pages,
                                        Progress& console);

struct MergedHunt {
  HuntState state;
  std::string why_unfinished;  // a sentence; empty if all shards are there, and each has used up its budget
};

// Writes the results, state and findings of all shards to `pages.out`, and adds their runs and baseline to the matrix.
Result<MergedHunt> merge_hunts(Matrix& matrix, const std::vector<std::string>& shards, const CampaignPages& pages);

}  // namespace faultline::campaign
