#include "overload.hpp"

#include <algorithm>
#include <sstream>

#include "adapters/live/procfs/procfs.hpp"

namespace faultline::live {
namespace {

// Empty where the kernel keeps no statistics.
std::map<std::string, ThreadTimes> thread_times_of(pid_t daemon) {
  std::map<std::string, ThreadTimes> threads;
  for (const pid_t process : family_of(daemon)) {
    for (const pid_t thread : threads_of(process)) {
      const std::string folder = proc_path(process, "task/" + std::to_string(thread));
      std::istringstream fields(read_proc(folder + "/schedstat"));
      Duration::rep running = 0, waiting = 0;
      if (fields >> running >> waiting) threads[folder] = {Duration(running), Duration(waiting)};
    }
  }
  return threads;
}

}  // namespace

bool was_starved(const ThreadTimes& gained, Duration elapsed) {
  return gained.waiting > elapsed / 2 && gained.waiting > 15 * gained.running;
}

Duration CpuWait::take_starved_time() {
  const Instant now = steady_now();
  // The first look only starts the clock, so that a short wait costs nothing.
  if (last_look_ == no_time) last_look_ = now;
  const Duration elapsed = now - last_look_;
  if (elapsed < std::chrono::seconds(1) || !cluster_.machines->can(Ability::open_logs, {})) return {};
  last_look_ = now;
  Duration starved{};
  for (const ClusterNode& node : cluster_.nodes) {
    if (node.state() != State::running) continue;
    for (const auto& [thread, times] : thread_times_of(node.pid())) {
      const ThreadTimes before = std::exchange(threads_.try_emplace(thread, times).first->second, times);
      const ThreadTimes gained{times.running - before.running, times.waiting - before.waiting};
      // The kernel counts a wait only when it ends, so it may have begun before the last look.
      if (was_starved(gained, elapsed)) starved = std::max({starved, elapsed, gained.waiting});
    }
  }
  return starved;
}

}  // namespace faultline::live
