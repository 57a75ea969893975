// Signals and ends the process group of a child. Every owner of a child process uses these two functions, which need
// only POSIX. Any thread.
//
// REQUIRES for both: the leader has not been reaped, so that its number cannot be that of another process or group.
#pragma once

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include <faultline/assert.hpp>

namespace faultline::inline platform {

// Reaches the leader too if it has left its group, or has not made it yet. Each process gets the signal once, because
// many servers skip their orderly shutdown at a second SIGTERM. Returns an errno, or 0.
inline int signal_process_group(pid_t leader, int number) {
  FL_ASSERT(leader > 1);  // The numbers 0 and -1 mean this process's own group, and all processes.
  if (::getpgid(leader) == leader) return ::kill(-leader, number) == 0 ? 0 : errno;
  const int error = ::kill(leader, number) == 0 ? 0 : errno;
  ::kill(-leader, number);
  return error;
}

// Kills the group and reaps its leader, which may have ended already. Returns its status, as wait(2) does.
inline int end_process_group(pid_t leader) {
  signal_process_group(leader, SIGKILL);
  ::kill(leader, SIGKILL);  // It may have left the group at that very moment.
  int status = 0;
  while (::waitpid(leader, &status, 0) < 0 && errno == EINTR) continue;
  return status;
}

}  // namespace faultline::inline platform
