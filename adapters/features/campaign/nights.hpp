// The directory of --history, which has one file for each night (ledger/earlier.hpp).
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "adapters/platform/progress.hpp"
#include "ledger/attempts.hpp"
#include "ledger/earlier.hpp"

namespace faultline::campaign {

// "2026-11-20 02:14:06 UTC" as a name that sorts: "20261120T021406Z".
std::string compact_utc(std::string utc);

// The nights of this campaign before the one with this header, oldest first. `directory` may be empty. A file that is no
// night is passed over, and named in a note if `console` is given.
std::vector<PastCampaign> nights_before(const ResultsHeader& tonight, const std::filesystem::path& directory,
                                        const std::string& campaign, Progress* console = nullptr);

// It takes the place of what an earlier resume or merge of the same night has written.
Result<void> store_night(PastCampaign night, std::uint32_t id, const std::filesystem::path& directory);

}  // namespace faultline::campaign
