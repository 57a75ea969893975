// The registers and the trampoline of x86-64.
#if defined(__x86_64__)
#include "injection/registers.hpp"

#include <linux/audit.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>

#include "injection/instructions.hpp"
#include "injection/tracer.hpp"

// `popfq` only reads below the saved flags. The signal mask is restored with the thread's own stack pointer in place, since a signal that
// was held back is delivered at once; `mov` and `syscall` leave the flags alone.
asm(R"(
  .pushsection .rodata
  .hidden fl_clock_trampoline, fl_clock_saved
  .globl fl_clock_trampoline, fl_clock_saved
  .balign 16
fl_clock_trampoline:
  syscall
  lea 3f+128(%rip), %rsp
  popfq
  mov 3f+120(%rip), %rsp
  mov $14, %eax
  mov $2, %edi
  lea 3f+144(%rip), %rsi
  mov $0, %edx
  mov $8, %r10d
  syscall
  mov 3f(%rip), %r15
  mov 3f+8(%rip), %r14
  mov 3f+16(%rip), %r13
  mov 3f+24(%rip), %r12
  mov 3f+32(%rip), %rbp
  mov 3f+40(%rip), %rbx
  mov 3f+48(%rip), %r11
  mov 3f+56(%rip), %r10
  mov 3f+64(%rip), %r9
  mov 3f+72(%rip), %r8
  mov 3f+80(%rip), %rax
  mov 3f+88(%rip), %rcx
  mov 3f+96(%rip), %rdx
  mov 3f+104(%rip), %rsi
  mov 3f+112(%rip), %rdi
  jmp *3f+136(%rip)
  .balign 8
fl_clock_saved:
3:
  .popsection
)");

extern "C" {
[[gnu::visibility("hidden")]] extern const std::byte fl_clock_trampoline[];
[[gnu::visibility("hidden")]] extern const std::byte fl_clock_saved[];
}

namespace faultline::live::clock {
namespace {

constexpr std::array argument_registers = {&Registers::rdi, &Registers::rsi, &Registers::rdx,
                                           &Registers::r10, &Registers::r8,  &Registers::r9};

// Every register of a borrowed thread, at the offsets that the trampoline reads them from.
struct SavedRegisters {
  std::uint64_t r15, r14, r13, r12, rbp, rbx, r11, r10, r9, r8, rax, rcx, rdx, rsi, rdi, rsp, flags, rip, signal_mask;
};
static_assert(offsetof(SavedRegisters, rdi) == 112 && offsetof(SavedRegisters, rsp) == 120 &&
              offsetof(SavedRegisters, flags) == 128 && offsetof(SavedRegisters, rip) == 136 &&
              offsetof(SavedRegisters, signal_mask) == 144);

// The registers a thread continues with when its tracer is not there to let the kernel restart its system call.
Registers restarted(Registers r) {
  // Results the kernel keeps for itself: restart the call (512 … 514), or what is left of it (516).
  constexpr std::int64_t restart = -512, restart_no_handler = -514, restart_block = -516;
  const std::int64_t result = result_of(r);
  const bool is_restarted = (result <= restart && result >= restart_no_handler) || result == restart_block;
  if (call_of(r).number < 0 || !is_restarted) return r;
  r.rax = result == restart_block ? SYS_restart_syscall : r.orig_rax;
  return rewound(r);
}

}  // namespace

const std::uint32_t audit_architecture = AUDIT_ARCH_X86_64;
const std::uint64_t system_call_size = 2;
// User-mode Linux reads no argument from the last bytes of its addresses, where the vDSO ends.
const TrampolineLayout trampoline_layout{.code = 16, .spare = 0, .least_size = 352};

const InstructionSet& native_instructions() { return x86_64_instructions; }

std::optional<Registers> read_registers(pid_t tid) {
  Registers registers{};
  if (trace_data(PTRACE_GETREGS, tid, registers) != 0) return std::nullopt;
  return registers;
}

bool write_registers(pid_t tid, const Registers& registers) { return trace_data(PTRACE_SETREGS, tid, registers) == 0; }

std::uint64_t instruction_of(const Registers& registers) { return registers.rip; }
std::uint64_t stack_of(const Registers& registers) { return registers.rsp; }

Registers moved_to(Registers registers, std::uint64_t instruction, std::uint64_t stack) {
  constexpr std::uint64_t plain_flags = 0x202, no_call = ~std::uint64_t{0};
  registers.rip = instruction;
  registers.rsp = stack;
  registers.eflags = plain_flags;
  registers.orig_rax = no_call;
  return registers;
}

SystemCall call_of(const Registers& registers) {
  SystemCall call{.number = static_cast<long>(registers.orig_rax)};
  for (std::size_t i = 0; i < call.arguments.size(); ++i) call.arguments[i] = registers.*argument_registers[i];
  return call;
}

std::int64_t result_of(const Registers& registers) { return static_cast<std::int64_t>(registers.rax); }

Registers with_argument(Registers registers, std::size_t index, std::uint64_t value) {
  registers.*argument_registers[index] = value;
  return registers;
}

Registers with_call(Registers registers, const SystemCall& call) {
  registers.rax = static_cast<std::uint64_t>(call.number);
  for (std::size_t i = 0; i < call.arguments.size(); ++i) registers.*argument_registers[i] = call.arguments[i];
  return registers;
}

Registers rewound(Registers registers) {
  registers.rip -= system_call_size;
  return registers;
}

bool replace_call(pid_t tid, Registers registers, long number) {
  registers.orig_rax = static_cast<std::uint64_t>(number);
  return write_registers(tid, registers);
}

// The kernel decides on a restart after the stop, by rax and orig_rax.
bool may_hide_restart(pid_t, const Registers&) { return false; }

std::vector<RegisterSet> read_vector_registers(pid_t) { return {}; }

std::span<const std::byte> trampoline_code() { return {fl_clock_trampoline, fl_clock_saved}; }

std::vector<std::byte> trampoline(const ThreadState& state, std::size_t room) {
  const Registers r = restarted(state.registers);
  const SavedRegisters saved{r.r15,
                             r.r14,
                             r.r13,
                             r.r12,
                             r.rbp,
                             r.rbx,
                             r.r11,
                             r.r10,
                             r.r9,
                             r.r8,
                             r.rax,
                             r.rcx,
                             r.rdx,
                             r.rsi,
                             r.rdi,
                             r.rsp,
                             r.eflags,
                             r.rip,
                             state.signal_mask};
  std::vector<std::byte> bytes(trampoline_layout.code);
  for (const auto part : {trampoline_code(), std::span<const std::byte>(std::as_bytes(std::span(&saved, 1)))})
    bytes.insert(bytes.end(), part.begin(), part.end());
  FL_ASSERT(bytes.size() < room);
  return bytes;
}

// The flags and the code segment of user space follow the address.
bool is_signal_return(std::span<const std::uint64_t, 4> words) {
  constexpr std::uint64_t user_code_segment = 0x33, no_flag = ~std::uint64_t{0x3fffff}, always_set_flag = 2;
  const std::uint64_t flags = words[1];
  return (flags & no_flag) == 0 && (flags & always_set_flag) != 0 && (words[2] & 0xffff) == user_code_segment;
}

}  // namespace faultline::live::clock
#endif
