// The file of a minimal history at a path that the user has named.
//
// It has the form of any other history, so its first line ends in blanks that mark it as an output. Readers skip them.
#pragma once

#include <filesystem>
#include <string>

#include <faultline/history.hpp>
#include <faultline/result.hpp>

namespace faultline::runner {

Result<void> write_minimal_file(const std::filesystem::path& path, std::string jsonl);

// Bad input if a file is there that has no mark. One that is a part of a run is ours anyway. So is an excerpt of
// `source` exactly as Faultline writes one, since earlier releases made no mark.
Result<void> check_minimal_file(const std::filesystem::path& path, const History& source);

}  // namespace faultline::runner
