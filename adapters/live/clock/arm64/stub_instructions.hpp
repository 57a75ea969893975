// The instructions that injection/stub.cpp needs on arm64. This header is freestanding.
#pragma once

#include <cstdint>

#if defined(__aarch64__)

// Assembly that continues, from a patched entry of the vDSO, at the function whose name follows. The entry may have signed
// the return address. `hint 7` is xpaclri, which strips a signature, and is a nop without pointer authentication.
#define FL_ENTER_STUB "hint 7\n b "

namespace faultline::live::clock {

[[gnu::always_inline]] inline long system_call(long number, long first, void* second) {
  register long x8 asm("x8") = number;
  register long x0 asm("x0") = first;
  register void* x1 asm("x1") = second;
  asm volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1) : "memory", "cc");
  return x0;
}

[[gnu::always_inline]] inline std::uint64_t own_address() {
  std::uint64_t here = 0;
  asm("adr %0, ." : "=r"(here));
  return here;
}

}  // namespace faultline::live::clock

#endif
