#include "memory_left.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "control_groups.hpp"

namespace faultline::inline platform {

namespace {

constexpr std::uint64_t unlimited = UINT64_MAX;

std::uint64_t beyond(std::uint64_t limit, std::uint64_t used) { return limit > used ? limit - used : 0; }

// The number after `name` in a file of such pairs; nullopt if there is none.
std::optional<std::uint64_t> field(const std::filesystem::path& path, std::string_view name) {
  std::ifstream file(path);
  std::string word;
  std::uint64_t number = 0;
  for (std::string line; std::getline(file, line);) {
    if (std::istringstream(line) >> word >> number && word == name) return number;
  }
  return std::nullopt;
}

// "max" and what is not there are no limit.
std::uint64_t limit_in(const std::filesystem::path& path) {
  constexpr std::uint64_t no_limit = 1ULL << 60;  // version 1 has no word for it, but a large number
  std::ifstream file(path);
  std::uint64_t number = 0;
  return file >> number && number < no_limit ? number : unlimited;
}

// The names that a version of control groups has for what counts here.
struct Names {
  std::vector<const char*> limits;
  const char* used;
  const char* files;  // in memory.stat: what has been read and not used for a while
};
const Names version_1{{"memory.limit_in_bytes"}, "memory.usage_in_bytes", "total_inactive_file"};
const Names version_2{{"memory.max", "memory.high"}, "memory.current", "inactive_file"};

std::uint64_t group_leaves(const std::filesystem::path& group, const Names& names) {
  std::uint64_t limit = unlimited;
  for (const char* name : names.limits) limit = std::min(limit, limit_in(group / name));
  std::uint64_t used = 0;
  if (limit == unlimited || !(std::ifstream(group / names.used) >> used)) return unlimited;
  return beyond(limit, beyond(used, field(group / "memory.stat", names.files).value_or(0)));
}

// The address space counts what was mapped, not what is in use.
std::uint64_t process_leaves() {
  std::ifstream file("/proc/self/statm");
  std::uint64_t mapped = 0;
  std::uint64_t skipped = 0;
  std::uint64_t data = 0;
  file >> mapped >> skipped >> skipped >> skipped >> skipped >> data;
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  std::uint64_t left = unlimited;
  for (const auto& [kind, used] : {std::pair(RLIMIT_AS, mapped * page), std::pair(RLIMIT_DATA, data * page)}) {
    rlimit limit{};
    if (::getrlimit(kind, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
      left = std::min(left, beyond(limit.rlim_cur, used));
  }
  return left;
}

}  // namespace

std::uint64_t control_groups_leave(const std::filesystem::path& root) {
  std::uint64_t left = unlimited;
  for (const ControlGroup& group : control_groups_of("memory", root))
    left = std::min(left, group_leaves(group.directory, group.is_version_2 ? version_2 : version_1));
  return left;
}

std::uint64_t machine_leaves(const std::filesystem::path& root) {
  const std::optional<std::uint64_t> kibibytes = field(root / "proc/meminfo", "MemAvailable:");
  return kibibytes ? *kibibytes * 1024 : unlimited;
}

std::uint64_t memory_left() { return std::min({machine_leaves(), control_groups_leave(), process_leaves()}); }

}  // namespace faultline::inline platform
