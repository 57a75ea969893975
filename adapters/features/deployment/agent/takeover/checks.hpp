// Checks of a node before its service is taken over. They change nothing, and run before any node is stopped.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include <faultline/live/leftovers.hpp>

namespace faultline::live::agent {

// Whether `data` can be moved aside and replaced by a copy that shares nothing with it: it holds no mount point and no
// link to a directory elsewhere, and its file system has space for the copy. REQUIRES: the path is canonical.
Result<void> check_data_can_be_copied(const std::filesystem::path& data);

// Fails if the daemon writes a file outside `data`, such as a write-ahead log. A test would change that file for good,
// and the restored data would no longer match it. Logs, pid files and lock files do not count.
Result<void> check_writes_stay_inside(const std::vector<ProcessIdentity>& daemon, const std::filesystem::path& data,
                                      const std::vector<std::filesystem::path>& logs);

}  // namespace faultline::live::agent
