// The registers of a stopped thread: how a tracer reads them, and makes the thread call the kernel or resume by itself.
//
// x86_64/registers.cpp and arm64/registers.cpp define all of this. A `tid` is a thread that the calling one has stopped.
#pragma once

#include <sys/types.h>
#include <sys/user.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace faultline::live::clock {

using Registers = user_regs_struct;

// Both leave the reason of a failure in errno.
std::optional<Registers> read_registers(pid_t tid);
bool write_registers(pid_t tid, const Registers& registers);

std::uint64_t instruction_of(const Registers& registers);
std::uint64_t stack_of(const Registers& registers);
// The thread continues at this instruction, and the kernel restarts no system call for it.
Registers moved_to(Registers registers, std::uint64_t instruction, std::uint64_t stack);

struct SystemCall {
  long number = 0;
  std::array<std::uint64_t, 6> arguments{};
};

extern const std::uint32_t audit_architecture;  // as a seccomp filter sees it
extern const std::uint64_t system_call_size;    // of the instruction

// REQUIRES: the thread is at the entry of the call, because on arm64 the result replaces the first argument.
SystemCall call_of(const Registers& registers);
std::int64_t result_of(const Registers& registers);
// The first argument of a system call is in the same register as that of a function.
Registers with_argument(Registers registers, std::size_t index, std::uint64_t value);
// The thread makes this call at its next system call instruction.
Registers with_call(Registers registers, const SystemCall& call);
// At the exit of a call: the thread is back at the instruction that made it.
Registers rewound(Registers registers);
// At the entry of a call: the kernel makes another one, with the same arguments.
bool replace_call(pid_t tid, Registers registers, long number);
// Whether the thread may be in a sleep that the kernel would continue with restart_syscall, which the registers do not show.
bool may_hide_restart(pid_t tid, const Registers& registers);

// Registers of a type that PTRACE_SETREGSET takes.
struct RegisterSet {
  int type = 0;
  std::vector<std::byte> bytes;
};
// Those that a system call or a trampoline may change, in the order in which to write them back.
std::vector<RegisterSet> read_vector_registers(pid_t tid);

// All that a borrowed thread continues with.
struct ThreadState {
  Registers registers{};
  std::vector<RegisterSet> vectors;
  std::uint64_t signal_mask = 0;
};

// A trampoline has a system call instruction, then code that resumes a ThreadState without a tracer, and that state. It
// runs at any address that is a multiple of 16 and has 16 readable bytes before it.
struct TrampolineLayout {
  std::size_t code = 0;        // the offset of the system call instruction
  std::size_t spare = 0;       // the offset of 16 bytes that may hold the argument of a call
  std::size_t least_size = 0;  // a multiple of 16
};
extern const TrampolineLayout trampoline_layout;
std::span<const std::byte> trampoline_code();
// REQUIRES: room >= TrampolineLayout::least_size.
std::vector<std::byte> trampoline(const ThreadState& state, std::size_t room);

// Whether these words of a stack look like the part of a signal frame that begins with the address to return to.
bool is_signal_return(std::span<const std::uint64_t, 4> words);

}  // namespace faultline::live::clock
