// Runs a command whose calls of mount(2) fail, as they do under the default AppArmor profile of a container.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdio>

int main(int count, char** words) {
  std::array<sock_filter, 4> rules{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                                    {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, SYS_mount},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EPERM}}};
  const sock_fprog program{rules.size(), rules.data()};
  if (count > 1 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0) ::execvp(words[1], words + 1);
  std::perror("no_mount");
  return 3;
}
