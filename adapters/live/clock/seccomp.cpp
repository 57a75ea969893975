#include "seccomp.hpp"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <string>

#include "adapters/live/procfs/procfs.hpp"
#include "history/base/parse_number.hpp"

namespace faultline::live::clock {
namespace {

std::atomic<int> trusted_filters_of_nodes = 0;

// Kernels before 5.9 say only whether there is any.
int filters_of(pid_t tid) {
  const auto number = [tid](const char* name) { return parse_number<int>(status_field(tid, name)).value_or(0); };
  return std::max(number("Seccomp_filters"), std::min(number("Seccomp"), 1));
}

bool can_suspend_filters() {
  const pid_t child = ::fork();
  if (child < 0) return false;
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) ::pause();
  }
  const bool has_suspended = ::syscall(SYS_ptrace, PTRACE_SEIZE, child, 0L, long{PTRACE_O_SUSPEND_SECCOMP}) == 0;
  ::kill(child, SIGKILL);
  while (::waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
  return has_suspended;
}

}  // namespace

void trust_filter_of_nodes() { trusted_filters_of_nodes = 1; }

Result<void> require_known_filters(pid_t tid, int added) {
  if (filters_of(tid) <= filters_of(::getpid()) + trusted_filters_of_nodes + added) return {};
  return Error::environment(
      "process " + std::to_string(tid) +
          " has a seccomp filter of its own, which may kill it when its clocks are patched",
      "leave out the clock faults, or inject them as root of its host, who can suspend the filter");
}

Result<void> require_harmless_filters(pid_t pid) {
  auto known = require_known_filters(pid);
  return known || !can_suspend_filters() ? known : Result<void>();
}

}  // namespace faultline::live::clock
