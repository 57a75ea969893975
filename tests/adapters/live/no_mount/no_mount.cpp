// Runs a command whose calls of mount(2) fail, as they do under the default AppArmor profile of a container.
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "tests/support/failing_call.hpp"

int main(int count, char** words) {
  if (count > 1 && faultline::fail_system_call(SYS_mount, EPERM)) ::execvp(words[1], words + 1);
  std::perror("no_mount");
  return 3;
}
