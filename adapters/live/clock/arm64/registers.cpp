// The registers and the trampoline of arm64.
#if defined(__aarch64__)
#include "injection/registers.hpp"

#include <elf.h>
#include <linux/audit.h>
#include <signal.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <ucontext.h>

#include <algorithm>
#include <cstring>

#include "injection/instructions.hpp"
#include "injection/tracer.hpp"

// No instruction jumps through memory, so only the kernel can restore every register at once: by rt_sigreturn (139).
//
// A signal frame barely fits after the code of a vDSO. So the trampoline leaves out the frame's first bytes, up to the size
// of the alternate stack, and its code lies 176 bytes into the frame, in the padding after the signal mask.
asm(R"(
  .pushsection .rodata
  .hidden fl_clock_trampoline, fl_clock_trampoline_end
  .globl fl_clock_trampoline, fl_clock_trampoline_end
  .balign 4
fl_clock_trampoline:
  svc 0
  adr x0, . - 4 - 176
  mov sp, x0
  mov x8, 139
  svc 0
fl_clock_trampoline_end:
  .popsection
)");

extern "C" {
[[gnu::visibility("hidden")]] extern const std::byte fl_clock_trampoline[];
[[gnu::visibility("hidden")]] extern const std::byte fl_clock_trampoline_end[];
}

namespace faultline::live::clock {
namespace {

constexpr std::size_t first_saved = offsetof(ucontext_t, uc_stack.ss_size), code_offset = 16;
static_assert(SYS_rt_sigreturn == 139 && sizeof(siginfo_t) + first_saved + code_offset == 176);

constexpr std::size_t call_register = 8;
constexpr int streaming_sve_registers = 0x40b;  // NT_ARM_SSVE, which older system headers lack

// The kernel's user_sve_header, whose own header conflicts with <sys/ptrace.h>. The registers follow it, in the same
// layout as in a signal frame.
struct SveHeader {
  std::uint32_t size, largest_size;
  std::uint16_t vector_length, largest_vector_length, flags, reserved;
};
constexpr std::uint16_t has_sve_registers = 1;

template <class T>
bool transfer(int request, pid_t tid, int type, T& data) {
  iovec place{.iov_base = &data, .iov_len = sizeof data};
  return trace_data(request, tid, place, static_cast<std::uint64_t>(type)) == 0;
}

// Its bytes are empty if the kernel or the processor has no such registers.
RegisterSet read_set(pid_t tid, int type) {
  constexpr std::size_t largest = 16 << 10;
  RegisterSet set{.type = type, .bytes = std::vector<std::byte>(largest)};
  iovec place{.iov_base = set.bytes.data(), .iov_len = largest};
  const bool is_read = trace_data(PTRACE_GETREGSET, tid, place, static_cast<std::uint64_t>(type)) == 0;
  set.bytes.resize(is_read ? place.iov_len : 0);
  return set;
}

template <class T>
T first_of(const RegisterSet& set) {
  T first{};
  if (set.bytes.size() >= sizeof first) std::memcpy(&first, set.bytes.data(), sizeof first);
  return first;
}

template <class T>
std::span<const std::byte> bytes_of(const T& value) {
  return std::as_bytes(std::span(&value, 1));
}

// The record of a signal frame that holds these registers.
std::vector<std::byte> record_of(const RegisterSet& set) {
  if (set.type == NT_PRFPREG) {
    const auto saved = first_of<user_fpsimd_struct>(set);
    fpsimd_context record{.head = {FPSIMD_MAGIC, sizeof record}, .fpsr = saved.fpsr, .fpcr = saved.fpcr, .vregs = {}};
    std::memcpy(record.vregs, saved.vregs, sizeof record.vregs);
    return {bytes_of(record).begin(), bytes_of(record).end()};
  }
  const std::uint16_t length = first_of<SveHeader>(set).vector_length;
  const std::size_t size = (SVE_SIG_CONTEXT_SIZE(sve_vq_from_vl(std::size_t{length})) + 15) / 16 * 16;
  // The header of a record is as long as that of ptrace. Its second word has the vector length, and then a flag for streaming mode.
  const std::uint32_t is_streaming = set.type == streaming_sve_registers ? 1 : 0;
  const std::array<std::uint32_t, 4> header = {SVE_MAGIC, static_cast<std::uint32_t>(size), length | is_streaming << 16,
                                               0};
  std::vector<std::byte> record = set.bytes;
  record.resize(size);
  std::memcpy(record.data(), header.data(), sizeof header);
  return record;
}

}  // namespace

const std::uint32_t audit_architecture = AUDIT_ARCH_AARCH64;
const std::uint64_t system_call_size = 4;
const TrampolineLayout trampoline_layout{.code = code_offset, .spare = 48, .least_size = 976};

const InstructionSet& native_instructions() { return arm64_instructions; }

std::optional<Registers> read_registers(pid_t tid) {
  Registers registers{};
  if (!transfer(PTRACE_GETREGSET, tid, NT_PRSTATUS, registers)) return std::nullopt;
  return registers;
}

bool write_registers(pid_t tid, const Registers& registers) {
  Registers copy = registers;
  return transfer(PTRACE_SETREGSET, tid, NT_PRSTATUS, copy);
}

std::uint64_t instruction_of(const Registers& registers) { return registers.pc; }
std::uint64_t stack_of(const Registers& registers) { return registers.sp; }

// The kernel restarts a call only if the thread is still at its instruction.
Registers moved_to(Registers registers, std::uint64_t instruction, std::uint64_t stack) {
  constexpr std::uint64_t branch_type = 3 << 10;  // After an indirect branch, it demands a landing pad.
  registers.pc = instruction;
  registers.sp = stack;
  registers.pstate &= ~branch_type;
  return registers;
}

SystemCall call_of(const Registers& registers) {
  SystemCall call{.number = static_cast<int>(registers.regs[call_register])};
  std::copy_n(registers.regs, call.arguments.size(), call.arguments.begin());
  return call;
}

std::int64_t result_of(const Registers& registers) { return static_cast<std::int64_t>(registers.regs[0]); }

Registers with_argument(Registers registers, std::size_t index, std::uint64_t value) {
  registers.regs[index] = value;
  return registers;
}

Registers with_call(Registers registers, const SystemCall& call) {
  registers.regs[call_register] = static_cast<std::uint64_t>(call.number);
  std::ranges::copy(call.arguments, registers.regs);
  return registers;
}

Registers rewound(Registers registers) {
  registers.pc -= system_call_size;
  return registers;
}

// The kernel has taken the number out of its register already.
bool replace_call(pid_t tid, Registers registers, long number) {
  int replaced = static_cast<int>(number);
  registers.regs[call_register] = static_cast<std::uint64_t>(number);
  return transfer(PTRACE_SETREGSET, tid, NT_ARM_SYSTEM_CALL, replaced) && write_registers(tid, registers);
}

// The kernel rewinds an interrupted call before the stop, but turns it into restart_syscall only after it.
bool may_hide_restart(pid_t tid, const Registers& registers) {
  const long number = call_of(registers).number;
  if (number != SYS_nanosleep && number != SYS_clock_nanosleep && number != SYS_futex) return false;
  const auto next = peek(tid, registers.pc);
  return next && std::memcmp(&next.value(), fl_clock_trampoline, system_call_size) == 0;
}

// A system call discards the SVE registers, but for the part that they share with the others, and ends streaming mode.
std::vector<RegisterSet> read_vector_registers(pid_t tid) {
  std::vector<RegisterSet> sets{read_set(tid, NT_PRFPREG)};
  for (const int type : {streaming_sve_registers, NT_ARM_SVE}) {
    RegisterSet set = read_set(tid, type);
    const auto header = first_of<SveHeader>(set);
    if ((header.flags & has_sve_registers) == 0 || header.size <= sizeof header) continue;
    sets.push_back(std::move(set));
    break;
  }
  return sets;
}

std::span<const std::byte> trampoline_code() { return {fl_clock_trampoline, fl_clock_trampoline_end}; }

// The SVE registers are left out if there is no room for them, as in the vDSO. A thread loses them only if it was computing
// with them, because no other thread of its process slept, and its tracer is killed before it is given back.
std::vector<std::byte> trampoline(const ThreadState& state, std::size_t room) {
  // The kernel ignores an alternate signal stack of size zero, and keeps the one that the thread has.
  ucontext_t context{};
  std::memcpy(&context.uc_sigmask, &state.signal_mask, sizeof state.signal_mask);
  std::ranges::copy(state.registers.regs, context.uc_mcontext.regs);
  context.uc_mcontext.sp = state.registers.sp;
  context.uc_mcontext.pc = state.registers.pc;
  context.uc_mcontext.pstate = state.registers.pstate;
  const auto frame = bytes_of(context).first(offsetof(ucontext_t, uc_mcontext.__reserved)).subspan(first_saved);
  std::vector<std::byte> bytes(frame.begin(), frame.end());
  std::ranges::copy(trampoline_code(), bytes.begin() + code_offset);
  // An empty header ends the records.
  for (const RegisterSet& set : state.vectors) {
    const auto record = record_of(set);
    const bool fits = bytes.size() + record.size() + sizeof(_aarch64_ctx) <= room;
    if (fits) bytes.insert(bytes.end(), record.begin(), record.end());
    FL_ASSERT(fits || set.type != NT_PRFPREG);
  }
  bytes.resize(bytes.size() + sizeof(_aarch64_ctx));
  return bytes;
}

// The processor's state and padding follow the address, and then the first record.
bool is_signal_return(std::span<const std::uint64_t, 4> words) {
  return words[3] == (std::uint64_t{sizeof(fpsimd_context)} << 32 | FPSIMD_MAGIC);
}

}  // namespace faultline::live::clock
#endif
