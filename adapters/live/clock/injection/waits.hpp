// The system calls that wait for an absolute time: the seccomp filter that stops them, and their deadlines.
//
// A tracer gives the kernel the true time at which the skewed clock will show the deadline. It puts that time on the
// thread's stack and redirects the argument, because the caller may use its own copy again. All in the tracer's thread.
#pragma once

#include <sys/types.h>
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

  Kind kind = Kind::sleep;
  clockid_t clock = CLOCK_REALTIME;
  std::size_t argument = 0;  // the index of the one that points to a timespec, or to the itimerspec of a timer
};

// What a thread that the filter has stopped is about to wait for. Nothing if the wait needs no adjustment.
std::optional<AbsoluteWait> wait_of(pid_t tid, const SystemCall& call);

// The kernel continues an interrupted futex wait with restart_syscall and the deadline that it was given. Returns whether
// this is such a call, which still has the arguments of the original one.
bool continues_futex_wait(const SystemCall& call);

// In nanoseconds. Nothing if it is invalid, disarms a timer, or is too far ahead to ever come.
Result<std::optional<std::int64_t>> read_deadline(pid_t tid, const SystemCall& call, const AbsoluteWait& wait);
// Makes the call wait until this true time. The caller restores the argument when the call returns.
Result<void> redirect_deadline(pid_t tid, const Registers& registers, const AbsoluteWait& wait, std::int64_t deadline);

}  // namespace faultline::live::clock
