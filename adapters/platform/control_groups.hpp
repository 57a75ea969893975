// The control groups that limit this process, in version 1 and 2. `root` stands for the root directory, for tests.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace faultline::inline platform {

struct ControlGroup {
  std::filesystem::path directory;
  bool is_version_2 = false;
};

// The process's own groups for a controller such as "memory", and all visible groups above them.
std::vector<ControlGroup> control_groups_of(const std::string& controller, const std::filesystem::path& root = "/");

// The smallest CPU quota, in cores, rounded up; UINT_MAX if there is none.
unsigned cores_by_quota(const std::filesystem::path& root = "/");

}  // namespace faultline::inline platform
