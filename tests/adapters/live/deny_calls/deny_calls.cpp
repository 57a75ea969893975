// deny_calls CALLS COMMAND... runs a command whose system calls of these names fail, as under a container's seccomp
// profile. Docker's default profile denies unshare and pidfd_getfd, and stricter ones also ptrace.
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string_view>
#include <utility>

#include "tests/support/failing_call.hpp"

int main(int count, char** words) {
  constexpr std::pair<std::string_view, unsigned> calls[] = {
      {"ptrace", SYS_ptrace}, {"pidfd_getfd", SYS_pidfd_getfd}, {"unshare", SYS_unshare}, {"mount", SYS_mount}};
  // Without this, only root may install a filter.
  bool is_ready = count > 2 && ::prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) == 0;
  for (const auto& [name, number] : calls) {
    if (is_ready && std::string_view(words[1]).find(name) != std::string_view::npos)
      is_ready = faultline::fail_system_call(number, EPERM);
  }
  if (is_ready) ::execvp(words[2], words + 2);
  std::perror("deny_calls");
  return 3;
}
