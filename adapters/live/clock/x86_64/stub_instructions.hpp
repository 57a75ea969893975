// The instructions that injection/stub.cpp needs on x86-64. This header is freestanding.
#pragma once

#include <cstdint>

#if defined(__x86_64__)

// Assembly that continues, from a patched entry of the vDSO, at the function whose name follows.
#define FL_ENTER_STUB "jmp "

namespace faultline::live::clock {

[[gnu::always_inline]] inline long system_call(long number, long first, void* second) {
  long result = 0;
  asm volatile("syscall" : "=a"(result) : "a"(number), "D"(first), "S"(second) : "rcx", "r11", "memory", "cc");
  return result;
}

[[gnu::always_inline]] inline std::uint64_t own_address() {
  std::uint64_t here = 0;
  asm("lea 0(%%rip), %0" : "=r"(here));
  return here;
}

}  // namespace faultline::live::clock

#endif
