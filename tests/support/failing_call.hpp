// Makes a system call fail, with a seccomp filter.
#pragma once

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>

#include <array>
#include <cstddef>

namespace faultline {

// From now on, the call with this number fails with `error` in this thread, and in the threads and programs that it
// starts. Returns false and sets errno if the filter cannot be installed.
[[nodiscard]] inline bool fail_system_call(unsigned number, unsigned error) {
  std::array<sock_filter, 4> rules{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
                                    {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, number},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
                                    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error}}};
  const sock_fprog program{rules.size(), rules.data()};
  return ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

}  // namespace faultline
