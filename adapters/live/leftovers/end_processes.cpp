#include "end_processes.hpp"

#include <algorithm>
#include <csignal>
#include <thread>

#include <faultline/live/leftovers.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "adapters/platform/process_group.hpp"
#include "history/base/descriptor.hpp"
#include "local/pidfd.hpp"

namespace faultline::live {
namespace {

void signal_each(const std::vector<ProcessIdentity>& processes, int signal) {
  for (const ProcessIdentity& process : processes) {
    const Descriptor pinned(open_pidfd(process.pid));
    if (!is_alive(process)) continue;
    if (!pinned || signal_pidfd(pinned.get(), signal) != 0) ::kill(process.pid, signal);
  }
}

// A process stays in the list while it lives, because the end of its parent may hide it from the next search.
std::vector<ProcessIdentity> living_among(std::vector<ProcessIdentity> known, const std::vector<pid_t>& found) {
  for (const pid_t pid : found) {
    const auto process = identify(pid);
    if (process && std::ranges::count(known, process.value()) == 0) known.push_back(process.value());
  }
  std::erase_if(known, [](const ProcessIdentity& process) { return !is_alive(process); });
  return known;
}

}  // namespace

bool end_processes(const std::function<std::vector<pid_t>()>& find, Duration grace) {
  using namespace std::chrono_literals;
  const auto kill_at = std::chrono::steady_clock::now() + grace;
  std::vector<ProcessIdentity> living = living_among({}, find());
  if (grace > Duration()) {
    signal_each(living, SIGTERM);
    signal_each(living, SIGCONT);
  }
  for (Duration pause = 1ms;; pause = std::min<Duration>(2 * pause, 100ms)) {
    // One search can miss the child of a process that ends during it.
    if (living.empty()) living = living_among({}, find());
    if (living.empty()) return true;
    const auto now = std::chrono::steady_clock::now();
    if (now >= kill_at) signal_each(living, SIGKILL);
    if (now >= kill_at + 5s) return false;
    std::this_thread::sleep_for(pause);
    living = living_among(std::move(living), find());
  }
}

bool kill_group_and_wait(pid_t group) {
  // The kernel reaches the whole group at once, also where /proc is not that of this pid namespace.
  signal_process_group(group, SIGKILL);
  return end_processes([group] { return group_members(group); }, Duration());
}

}  // namespace faultline::live
