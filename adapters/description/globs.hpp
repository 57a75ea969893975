// The files that the globs of a description name.
#pragma once

#include <faultline/result.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace faultline::systems {

// The highest version comes first: 16 before 9.
std::vector<std::string> matches_of(const std::string& pattern);

// The files that a pattern matches relative to `directory`, and those below the directories that it matches, except for
// hidden ones and Python's caches. Bad input if there are more than 1,000, because every run takes their digests.
Result<std::vector<std::filesystem::path>> files_matching(const std::filesystem::path& directory,
                                                          const std::string& pattern);

}  // namespace faultline::systems
