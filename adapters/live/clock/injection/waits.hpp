// The system calls that wait for an absolute time: the seccomp filter that stops them, and their deadlines.
//
// A tracer gives the kernel the true time at which the skewed clock will show the deadline. It puts that time on the
// thread's stack and redirects the argument, because the caller may use its own copy again. All in the tracer's thread.
#pragma once

#include <sys/types.h>
#include <sys/user.h>
#include <time.h>

#include <cstdint>
#include <optional>

#include "patch.hpp"

namespace faultline::live::clock {

// Makes all threads of the process stop for their tracer at such calls, and gives the thread back. REQUIRES: all are
// traced with PTRACE_O_TRACESECCOMP and PTRACE_O_TRACECLONE.
Result<void> install_wait_filter(Borrowed& thread, const Site& site, Pages& pages);

struct AbsoluteWait {
  enum class Kind : std::uint8_t { sleep, timerfd, posix_timer };
  using Register = decltype(user_regs_struct::rdi) user_regs_struct::*;

  Kind kind = Kind::sleep;
  clockid_t clock = CLOCK_REALTIME;
  Register argument = nullptr;  // points to a timespec, or to the itimerspec of a timer
};

// What a thread that the filter has stopped is about to wait for. Nothing if the wait needs no adjustment.
std::optional<AbsoluteWait> wait_of(pid_t tid, const user_regs_struct& registers);

// The kernel continues an interrupted futex wait with restart_syscall and the deadline that it was given. This turns such
// a call into the original one, whose arguments are still in the registers. Returns whether it did.
bool repeat_futex_wait(user_regs_struct& registers);

// In nanoseconds. Nothing if it is invalid, disarms a timer, or is too far ahead to ever come.
Result<std::optional<std::int64_t>> read_deadline(pid_t tid, const user_regs_struct& registers,
                                                  const AbsoluteWait& wait);
// Makes the call wait until this true time. The caller restores the argument when the call returns.
Result<void> redirect_deadline(pid_t tid, user_regs_struct registers, const AbsoluteWait& wait, std::int64_t deadline);

}  // namespace faultline::live::clock
