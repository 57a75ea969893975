#include "time_namespace.hpp"

#include <time.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <sstream>
#include <string>

#include "process.hpp"
#include "table.hpp"

namespace faultline::live::clock {
namespace {

// Empty if the kernel has no time namespaces.
std::filesystem::path namespace_link(pid_t pid, const std::string& kind) {
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/" + std::to_string(pid) + "/ns/" + kind, ignored);
}

struct OffsetsFromHost {
  std::int64_t monotonic = 0, boot = 0;
};

// The file timens_offsets describes the namespace of a process's future children. If a process has made a new one for them,
// as `unshare --time --fork` does, its own is described by the file of an ancestor.
std::optional<OffsetsFromHost> offsets_from_host(pid_t pid) {
  constexpr int most_ancestors = 100;
  const auto wanted = namespace_link(pid, "time");
  for (int i = 0; i < most_ancestors && pid > 0; ++i, pid = std::atoi(status_field(pid, "PPid").c_str())) {
    if (namespace_link(pid, "time_for_children") != wanted) continue;
    std::istringstream fields(read_proc(proc_path(pid, "timens_offsets")));
    const auto next = [&] {
      std::string name;
      std::int64_t seconds = 0, nanoseconds = 0;
      fields >> name >> seconds >> nanoseconds;
      return seconds * nanoseconds_per_second + nanoseconds;
    };
    const OffsetsFromHost offsets{.monotonic = next(), .boot = next()};
    if (fields) return offsets;
  }
  return std::nullopt;
}

}  // namespace

bool has_left_parents_namespace(pid_t pid) {
  const auto own = namespace_link(pid, "time");
  // Most processes are in ours, and their parents need not be looked up.
  if (own == namespace_link(::getpid(), "time") || status_field(pid, "Tgid") != std::to_string(pid)) return false;
  return own != namespace_link(std::atoi(status_field(pid, "PPid").c_str()), "time");
}

Result<NamespaceOffsets> namespace_offsets_of(pid_t pid) {
  NamespaceOffsets offsets{};
  const auto link = namespace_link(pid, "time");
  if (link.empty() || link == namespace_link(::getpid(), "time")) return offsets;
  const auto its = offsets_from_host(pid), own = offsets_from_host(::getpid());
  if (!its || !own) {
    return Error::environment("the offsets of the time namespace of process " + std::to_string(pid) + " cannot be read",
                              "start it without one");
  }
  for (const clockid_t clock : {CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_MONOTONIC_COARSE})
    offsets.clocks[clock] = its->monotonic - own->monotonic;
  for (const clockid_t clock : {CLOCK_BOOTTIME, CLOCK_BOOTTIME_ALARM}) offsets.clocks[clock] = its->boot - own->boot;
  return offsets;
}

}  // namespace faultline::live::clock
