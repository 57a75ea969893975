// Signals for processes that a scan of /proc has found. Their pids may have been reused since the scan, so each is pinned
// and examined again before it gets the signal. Any thread.
#pragma once

#include <sys/types.h>

#include <string>

namespace faultline::live {

// A set of processes: `root` with its descendants, and those whose environment has `mark` ("NAME=value").
struct ProcessFamily {
  pid_t root = 0;    // 0: none
  std::string mark;  // empty: none
};

// False: the process is gone, or is no member of the family.
bool signal_member(const ProcessFamily& family, pid_t pid, int signal);

}  // namespace faultline::live
