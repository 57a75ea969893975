#include "run_processes.hpp"

#include <sys/resource.h>
#include <sys/types.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include <faultline/live/leftovers.hpp>
#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "adapters/platform/child.hpp"
#include "end_processes.hpp"
#include "history/base/fnv.hpp"

namespace faultline::live {
namespace {

// Far above any limit that somebody would choose, and below the number that means "unlimited".
std::uint64_t lock_limit_of(const std::string& run_id) {
  constexpr std::uint64_t least = std::uint64_t{1} << 62U;
  return least + (fnv1a(run_id) % least);
}

bool has_lock_limit(pid_t pid, std::uint64_t limit) {
  rlimit its{};
  return ::prlimit(pid, RLIMIT_LOCKS, nullptr, &its) == 0 && its.rlim_cur == limit;
}

}  // namespace

void mark_as_part_of_run(ChildCommand& command, const std::string& run_id) {
  command.environment[std::string(run_variable)] = run_id;
  if (can_mark_by_limit()) command.lock_limit = lock_limit_of(run_id);
}

std::vector<pid_t> processes_of_run(const std::string& run_id) {
  std::vector<pid_t> found = processes_with_environment(std::string(run_variable) + "=" + run_id);
  for (const pid_t pid : all_processes()) {
    if (has_lock_limit(pid, lock_limit_of(run_id)) && !std::ranges::contains(found, pid)) found.push_back(pid);
  }
  std::erase(found, ::getpid());
  return found;
}

Result<void> end_processes_of_run(const std::string& run_id) {
  if (end_processes([&] { return processes_of_run(run_id); }, Duration())) return {};
  return Error::environment("a process that a node or client has started does not end after SIGKILL",
                            "it hangs in the kernel, or belongs to another user");
}

bool can_mark_by_limit() {
  rlimit own{};
  return ::getrlimit(RLIMIT_LOCKS, &own) == 0 && own.rlim_max == RLIM_INFINITY;
}

}  // namespace faultline::live
