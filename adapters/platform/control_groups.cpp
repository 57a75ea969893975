#include "control_groups.hpp"

#include <algorithm>
#include <climits>
#include <cstdint>
#include <fstream>
#include <sstream>

namespace faultline::inline platform {
namespace {

// Where a hierarchy with the controller is mounted, and which of its groups is seen there.
struct Mount {
  bool second = false;  // version
  std::string group;
  std::string folder;
};

// A line is "36 35 98:0 /group /folder options… - type source options".
std::vector<Mount> mounts(const std::filesystem::path& mountinfo, const std::string& controller) {
  std::vector<Mount> found;
  std::ifstream file(mountinfo);
  for (std::string line; std::getline(file, line);) {
    const std::size_t dash = line.find(" - cgroup");
    if (dash == std::string::npos) continue;
    std::string skipped;
    std::string type;
    std::string options;
    Mount mount;
    std::istringstream(line) >> skipped >> skipped >> skipped >> mount.group >> mount.folder;
    std::istringstream(line.substr(dash + 3)) >> type >> skipped >> options;
    mount.second = type == "cgroup2";
    if (mount.second || (type == "cgroup" && ("," + options + ",").find("," + controller + ",") != std::string::npos))
      found.push_back(mount);
  }
  return found;
}

// The process's group in a hierarchy. A line is "4:memory,cpu:/group", of version 2 "0::/group".
std::string group_of_process(const std::filesystem::path& cgroup, bool second, const std::string& controller) {
  std::ifstream file(cgroup);
  for (std::string line; std::getline(file, line);) {
    const std::size_t first = line.find(':');
    const std::size_t last = first == std::string::npos ? first : line.find(':', first + 1);
    if (last == std::string::npos) continue;
    const std::string controllers = "," + line.substr(first + 1, last - first - 1) + ",";
    if (second ? controllers == ",," : controllers.find("," + controller + ",") != std::string::npos)
      return line.substr(last + 1);
  }
  return "/";
}

// The part of `group` below `seen`; empty where the process is not below it, as in a container that sees its own group
// only.
std::filesystem::path below(const std::string& group, const std::string& seen) {
  const std::filesystem::path part = std::filesystem::path(group).lexically_relative(seen);
  return part.empty() || part == "." || *part.begin() == ".." || group.find("..") != std::string::npos
             ? std::filesystem::path()
             : part;
}

}  // namespace

std::vector<ControlGroup> control_groups_of(const std::string& controller, const std::filesystem::path& root) {
  std::vector<ControlGroup> groups;
  for (const Mount& mount : mounts(root / "proc/self/mountinfo", controller)) {
    const std::filesystem::path top = root / mount.folder.substr(1);
    std::filesystem::path part =
        below(group_of_process(root / "proc/self/cgroup", mount.second, controller), mount.group);
    for (; !part.empty(); part = part.parent_path()) groups.push_back({top / part, mount.second});
    groups.push_back({top, mount.second});
  }
  return groups;
}

unsigned cores_by_quota(const std::filesystem::path& root) {
  std::int64_t cores = UINT_MAX;
  for (const ControlGroup& group : control_groups_of("cpu", root)) {
    // No limit is "max" in version 2, which is read as 0, and -1 in version 1.
    std::int64_t quota = 0, period = 0;
    if (group.is_version_2) {
      std::ifstream(group.directory / "cpu.max") >> quota >> period;
    } else {
      std::ifstream(group.directory / "cpu.cfs_quota_us") >> quota;
      std::ifstream(group.directory / "cpu.cfs_period_us") >> period;
    }
    if (quota > 0 && period > 0) cores = std::min(cores, (quota - 1) / period + 1);
  }
  return static_cast<unsigned>(cores);
}

}  // namespace faultline::inline platform
