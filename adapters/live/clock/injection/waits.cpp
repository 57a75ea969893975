#include "waits.hpp"

#include <linux/filter.h>
#include <linux/futex.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <string>
#include <vector>

#include "table.hpp"
#include "timers.hpp"

namespace faultline::live::clock {
namespace {

// Older system headers lack these three.
constexpr std::uint32_t futex_waitv_call = 449, futex_wait_call = 455, futex_lock_pi2 = 13;

// The futex operations whose timeout is absolute.
constexpr std::array<std::uint32_t, 4> absolute_operations = {FUTEX_WAIT_BITSET, FUTEX_WAIT_REQUEUE_PI, FUTEX_LOCK_PI,
                                                              futex_lock_pi2};
constexpr auto operation_mask = static_cast<std::uint32_t>(FUTEX_CMD_MASK);

using Filter = std::vector<sock_filter>;

constexpr sock_filter stop_call = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_TRACE);
constexpr sock_filter allow_call = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);

sock_filter load_word(std::size_t offset) {
  return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, static_cast<std::uint32_t>(offset));
}
std::size_t offset_of_argument(std::size_t index) { return offsetof(seccomp_data, args) + 8 * index; }

// Adds a block that runs only if the loaded word has this value. REQUIRES: the block ends with an answer.
void add_case(Filter& filter, std::uint32_t value, const Filter& block) {
  filter.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, static_cast<std::uint8_t>(block.size())));
  filter.insert(filter.end(), block.begin(), block.end());
}

Filter stop_unless_null(std::size_t argument) {
  return {load_word(offset_of_argument(argument)),
          BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 2),
          load_word(offset_of_argument(argument) + 4),
          BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 1, 0),
          stop_call,
          allow_call};
}

Filter wait_filter() {
  Filter futex{load_word(offset_of_argument(1)), BPF_STMT(BPF_ALU | BPF_AND | BPF_K, operation_mask)};
  for (const std::uint32_t operation : absolute_operations) add_case(futex, operation, stop_unless_null(3));
  futex.push_back(allow_call);
  const Filter by_flag{load_word(offset_of_argument(1)), BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, TIMER_ABSTIME, 0, 1),
                       stop_call, allow_call};
  Filter filter{load_word(offsetof(seccomp_data, arch)), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, audit_architecture, 1, 0),
                allow_call, load_word(offsetof(seccomp_data, nr))};
  add_case(filter, SYS_futex, futex);
  add_case(filter, SYS_restart_syscall, {stop_call});
  add_case(filter, SYS_clock_nanosleep, by_flag);
  add_case(filter, SYS_timerfd_settime, by_flag);
  add_case(filter, SYS_timer_settime, by_flag);
  add_case(filter, SYS_mq_timedsend, stop_unless_null(4));
  add_case(filter, SYS_mq_timedreceive, stop_unless_null(4));
  add_case(filter, futex_waitv_call, stop_unless_null(3));
  add_case(filter, futex_wait_call, stop_unless_null(4));
  filter.push_back(allow_call);
  return filter;
}

// Puts the filter into the scratch page, and returns the address of its sock_fprog in the process.
std::uint64_t share_filter(const Site& site, Pages& pages) {
  const Filter filter = wait_filter();
  const std::uint64_t address = site.pages + offsetof(Pages, scratch) + offsetof(Scratch, stack);
  const sock_fprog program{.len = static_cast<unsigned short>(filter.size()),
                           .filter = reinterpret_cast<sock_filter*>(address + sizeof(sock_fprog))};
  const std::size_t size = filter.size() * sizeof(sock_filter);
  FL_ASSERT(sizeof program + size <= sizeof pages.scratch.stack);
  std::memcpy(pages.scratch.stack, &program, sizeof program);
  std::memcpy(pages.scratch.stack + sizeof program, filter.data(), size);
  return address;
}

// The process loses the right to gain privileges only if it cannot have a filter otherwise.
Result<std::int64_t> call_seccomp(Borrowed& thread, std::uint64_t program) {
  const SystemCall seccomp{
      SYS_seccomp, {SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC | SECCOMP_FILTER_FLAG_SPEC_ALLOW, program}};
  auto result = thread.call(seccomp);
  if (!result || result.value() != -EACCES) return result;
  if (auto dropped = thread.call({SYS_prctl, {PR_SET_NO_NEW_PRIVS, 1}}); !dropped) return dropped;
  return thread.call(seccomp);
}

std::optional<AbsoluteWait> futex_wait_of(const SystemCall& call) {
  const auto flagged = static_cast<std::uint32_t>(call.arguments[1]);
  const std::uint32_t operation = flagged & operation_mask;
  if (std::ranges::count(absolute_operations, operation) == 0) return std::nullopt;
  const bool is_on_wall = (flagged & FUTEX_CLOCK_REALTIME) != 0 || operation == FUTEX_LOCK_PI;
  return AbsoluteWait{.clock = is_on_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC, .argument = 3};
}

std::optional<AbsoluteWait> wait_on_any_clock(pid_t tid, const SystemCall& call) {
  using Kind = AbsoluteWait::Kind;
  const auto number = [&](std::size_t argument) { return static_cast<int>(call.arguments[argument]); };
  // The process may have a filter of its own that stops further calls.
  const bool is_absolute = (call.arguments[1] & TIMER_ABSTIME) != 0;
  const auto by_flag = [&](Kind kind, clockid_t clock) {
    return is_absolute ? std::optional(AbsoluteWait{kind, clock, 2}) : std::nullopt;
  };
  switch (call.number) {
    case SYS_futex: return futex_wait_of(call);
    case SYS_clock_nanosleep: return by_flag(Kind::sleep, number(0));
    case SYS_timerfd_settime: return by_flag(Kind::timerfd, clock_of_timerfd(tid, number(0)));
    case SYS_timer_settime: return by_flag(Kind::posix_timer, clock_of_posix_timer(tid, number(0)));
    case SYS_mq_timedsend:
    case SYS_mq_timedreceive: return AbsoluteWait{Kind::sleep, CLOCK_REALTIME, 4};
    case futex_waitv_call: return AbsoluteWait{Kind::sleep, number(4), 3};
    case futex_wait_call: return AbsoluteWait{Kind::sleep, number(5), 4};
    default: return std::nullopt;
  }
}

// A timer's deadline follows its interval.
std::uint64_t offset_of_deadline(const AbsoluteWait& wait) {
  return wait.kind == AbsoluteWait::Kind::sleep ? 0 : offsetof(itimerspec, it_value);
}

}  // namespace

Result<void> install_wait_filter(Borrowed& thread, const Site& site, Pages& pages) {
  if (auto settled = thread.settle(site.tail); !settled) return settled;
  const auto result = call_seccomp(thread, share_filter(site, pages));
  if (!result) return result.error();
  if (auto back = thread.give_back(); !back) return back;
  if (auto wiped = wipe_tail(thread.tid(), site); !wiped) return wiped;
  if (result.value() == 0) return {};
  const std::string reason =
      result.value() < 0 ? errno_message(static_cast<int>(-result.value())) : "one of its threads has its own";
  return Error::environment("process " + std::to_string(site.undo.pid) + " cannot get a seccomp filter: " + reason);
}

std::optional<AbsoluteWait> wait_of(pid_t tid, const SystemCall& call) {
  const auto wait = wait_on_any_clock(tid, call);
  const bool is_skewed = wait && wait->clock >= 0 && wait->clock < clock_count &&
                         wait->clock != CLOCK_PROCESS_CPUTIME_ID && wait->clock != CLOCK_THREAD_CPUTIME_ID;
  return is_skewed && call.arguments[wait->argument] != 0 ? wait : std::nullopt;
}

// The other calls that are continued this way are poll and the relative sleeps. Only a poll of 9, 137, 265 or 393
// descriptors passes the first test, and it would need the same leftovers in three registers that it does not use.
bool continues_futex_wait(const SystemCall& call) {
  const auto& [word, operation, value, deadline, second_word, bits] = call.arguments;
  return call.number == SYS_restart_syscall &&
         (operation & ~std::uint64_t{FUTEX_PRIVATE_FLAG | FUTEX_CLOCK_REALTIME}) == FUTEX_WAIT_BITSET &&
         static_cast<std::uint32_t>(bits) == FUTEX_BITSET_MATCH_ANY && second_word == 0 && deadline != 0;
}

Result<std::optional<std::int64_t>> read_deadline(pid_t tid, const SystemCall& call, const AbsoluteWait& wait) {
  constexpr std::uint64_t latest_second = never / nanoseconds_per_second - 1;
  const std::uint64_t address = call.arguments[wait.argument] + offset_of_deadline(wait);
  const auto seconds = peek(tid, address + offsetof(timespec, tv_sec));
  if (!seconds) return seconds.error();
  const auto nanoseconds = peek(tid, address + offsetof(timespec, tv_nsec));
  if (!nanoseconds) return nanoseconds.error();
  std::optional<std::int64_t> deadline;
  if (seconds.value() <= latest_second && nanoseconds.value() < std::uint64_t{nanoseconds_per_second})
    deadline = static_cast<std::int64_t>(seconds.value() * nanoseconds_per_second + nanoseconds.value());
  if (deadline == 0) deadline.reset();
  return deadline;
}

Result<void> redirect_deadline(pid_t tid, const Registers& registers, const AbsoluteWait& wait, std::int64_t deadline) {
  constexpr std::uint64_t red_zone = 128;  // A function may keep data this far below its stack pointer.
  const std::uint64_t copy = (stack_of(registers) - red_zone - sizeof(itimerspec)) & ~std::uint64_t{15};
  std::vector<std::uint64_t> words;
  for (std::uint64_t offset = 0; offset < offset_of_deadline(wait); offset += 8) {
    const auto word = peek(tid, call_of(registers).arguments[wait.argument] + offset);
    if (!word) return word.error();
    words.push_back(word.value());
  }
  words.push_back(static_cast<std::uint64_t>(deadline / nanoseconds_per_second));
  words.push_back(static_cast<std::uint64_t>(deadline % nanoseconds_per_second));
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (auto written = poke(tid, copy + 8 * i, words[i]); !written) return written;
  }
  if (write_registers(tid, with_argument(registers, wait.argument, copy))) return {};
  return Error::environment("setting the registers of thread " + std::to_string(tid) + " failed");
}

}  // namespace faultline::live::clock
