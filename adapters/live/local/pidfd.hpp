// Descriptors that pin a process, so that its pid cannot come to mean another. The C library has these calls since glibc 2.36 only.
// Both return -1 and set errno as the system calls do.
#pragma once

#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

namespace faultline::live {

inline int open_pidfd(pid_t process) { return static_cast<int>(::syscall(SYS_pidfd_open, process, 0)); }

inline int signal_pidfd(int pidfd, int number) {
  return static_cast<int>(::syscall(SYS_pidfd_send_signal, pidfd, number, nullptr, 0));
}

}  // namespace faultline::live
