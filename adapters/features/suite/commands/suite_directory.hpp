// The directory of a suite: its reports, and the merging of several shards into one.
#pragma once

#include "adapters/features/suite/planning/played_suite.hpp"
#include "problem_accounts.hpp"

namespace faultline::cli {

inline constexpr const char* shard_file = "shard.json";

bool is_suite_directory(const std::string& directory);
// Bad input: it belongs to a run, hunt or campaign.
Result<std::filesystem::path> make_suite_directory(const std::filesystem::path& directory);

// Writes the reports, prints the result, and returns the exit code.
int report_suite(reports::SuiteReport report, ProblemAccounts& accounts, const Request& asked, Console& console);

// `faultline merge` for the shards of a suite.
int merge_suite_directories(const Request& asked, Console& console);

}  // namespace faultline::cli
