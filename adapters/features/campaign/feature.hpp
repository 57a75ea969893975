// The feature `campaign`: many runs from one file, and the replay, shrinking and bundling of what a run has found.
#pragma once

#include "adapters/cli/commands.hpp"
#include "ledger/matrix.hpp"

namespace faultline::cli {

Feature campaign_feature();

// Executes a campaign file with [hunt], whose text is `toml`, and returns the exit code.
using Hunter = std::function<int(campaign::Matrix matrix, const std::string& toml)>;
int campaign_command(const Request& asked, Console& console, const Hunter& hunt);
int replay_command(const Request& asked, Console& console);
int report_command(const Request& asked, Console& console);
int bundle_command(const Request& asked, Console& console);
// The schedule of a live run, by running it again with fewer faults.
int shrink_live(const Request& asked, Console& console);

}  // namespace faultline::cli
