// The timers of traced processes: their clocks, and the timerfds that have to be armed again when a clock changes.
#pragma once

#include <sys/types.h>
#include <time.h>

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include <faultline/result.hpp>

#include "warp.hpp"

namespace faultline::live::clock {

// Each returns -1 if the thread's process has no such timer.
clockid_t clock_of_timerfd(pid_t tid, int descriptor);
clockid_t clock_of_posix_timer(pid_t tid, int timer);

// The true time for the kernel to wait for. A deadline that a frozen clock never reaches gets one a century ahead.
std::int64_t true_deadline(const Warp& warp, std::int64_t deadline, std::int64_t now);

// One thread at a time.
class Timerfds {
 public:
  // A deadline as the process asked for it, and as the kernel got it.
  struct Deadline {
    std::int64_t asked = 0, armed = 0;
  };

  void note(pid_t process, int descriptor, Deadline deadline) { deadlines_[{process, descriptor}] = deadline; }
  // Moves each running absolute timerfd of these processes to the time at which `after` shows its deadline.
  Result<void> follow_change(const std::set<pid_t>& processes, const Table& before, const Table& after);

 private:
  std::map<std::pair<pid_t, int>, Deadline> deadlines_;
};

}  // namespace faultline::live::clock
