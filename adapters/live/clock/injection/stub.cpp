#include "stub.hpp"

#include <linux/time.h>
#include <sys/syscall.h>

#include "arm64/stub_instructions.hpp"
#include "x86_64/stub_instructions.hpp"

// A function with internal linkage, so that the assembler itself resolves a jump to it.
#define FL_STUB [[gnu::section("fl_clock_stub"), gnu::used, gnu::noinline]] static

namespace faultline::live::clock {
namespace {

struct Timespec {
  std::int64_t seconds, nanoseconds;
};
struct Timeval {
  std::int64_t seconds, microseconds;
};

constexpr std::int64_t second = 1'000'000'000;

[[gnu::always_inline]] inline std::int64_t true_time(int clock) {
  Timespec now{};
  system_call(SYS_clock_gettime, clock, &now);
  return now.seconds * second + now.nanoseconds;
}

// The block starts at a page and is no longer than one.
[[gnu::always_inline]] inline Pages* own_pages() {
  return reinterpret_cast<Pages*>((own_address() & ~(smallest_page - 1)) - offsetof(Pages, code));
}

[[gnu::always_inline]] inline Segment load(const Segment& from) {
  return {.base = __atomic_load_n(&from.base, __ATOMIC_RELAXED),
          .offset = __atomic_load_n(&from.offset, __ATOMIC_RELAXED),
          .slope = __atomic_load_n(&from.slope, __ATOMIC_RELAXED),
          .amplitude = __atomic_load_n(&from.amplitude, __ATOMIC_RELAXED),
          .period = __atomic_load_n(&from.period, __ATOMIC_RELAXED)};
}

[[gnu::always_inline]] inline Segment segment_at(const Warp& warp, std::int64_t t) {
  int i = segment_count - 1;
  while (i > 0 && t < __atomic_load_n(&warp.segments[i].base, __ATOMIC_RELAXED)) --i;
  return load(warp.segments[i]);
}

// What the process sees at the time that `read` says. The table must not change while the time is read and looked up, or a thread held up in
// between would see an old time by a new table, and so step back. Bounded: whoever writes cannot hold a reader up, only make it look again.
template <class Read>
[[gnu::always_inline]] inline std::int64_t seen_now(Pages* pages, unsigned clock, Read read) {
  constexpr int looks = 1000;
  Parameters& p = pages->parameters;
  const std::int64_t namespace_offset = p.namespace_offsets.clocks[clock];
  Segment segment;
  std::int64_t t = 0;
  for (int look = 0; look < looks; ++look) {
    const std::uint64_t version = __atomic_load_n(&p.version, __ATOMIC_ACQUIRE);
    t = read() - namespace_offset;
    segment = segment_at(p.tables[version & 1].clocks[clock], t);
    __atomic_thread_fence(__ATOMIC_ACQUIRE);
    if (__atomic_load_n(&p.version, __ATOMIC_RELAXED) == version) break;
  }
  const std::int64_t expiry = __atomic_load_n(&p.expiries[clock], __ATOMIC_RELAXED);
  if (expiry != 0 && t >= expiry) __atomic_store_n(&pages->scratch.has_expired, 1, __ATOMIC_SEQ_CST);
  if (__atomic_load_n(&pages->scratch.has_expired, __ATOMIC_SEQ_CST) != 0) return t + namespace_offset;
  const std::int64_t seen = warped(segment, t) + namespace_offset;
  return seen < 0 ? 0 : seen;
}

[[gnu::always_inline]] inline void count(Pages* pages, unsigned clock) {
  __atomic_fetch_add(&pages->scratch.reads[clock], 1, __ATOMIC_RELAXED);
}

using ClockGettime = long (*)(int, Timespec*);
using Gettimeofday = long (*)(Timeval*, void*);
using Time = long (*)(std::int64_t*);

[[gnu::always_inline]] inline std::int64_t read_entry(const Scratch& scratch, int probe) {
  if (probe == probe_gettimeofday) {
    Timeval now{};
    reinterpret_cast<Gettimeofday>(scratch.entries[entry_gettimeofday])(&now, nullptr);
    return now.seconds * second + now.microseconds * 1000;
  }
  if (probe == probe_time) return reinterpret_cast<Time>(scratch.entries[entry_time])(nullptr) * second;
  Timespec now{};
  const int clock = probe == probe_mono ? CLOCK_MONOTONIC : CLOCK_REALTIME;
  reinterpret_cast<ClockGettime>(scratch.entries[entry_clock_gettime])(clock, &now);
  return now.seconds * second + now.nanoseconds;
}

}  // namespace

FL_STUB long fl_clock_gettime(long clock, void* result) asm("fl_clock_gettime");
FL_STUB long fl_gettimeofday(void* result, void* zone) asm("fl_gettimeofday");
FL_STUB long fl_time(std::int64_t* result) asm("fl_time");

long fl_clock_gettime(long clock, void* result) {
  Pages* pages = own_pages();
  const auto number = static_cast<unsigned>(clock);
  if (number >= clock_count) return system_call(SYS_clock_gettime, clock, result);
  count(pages, number);
  auto* time = static_cast<Timespec*>(result);
  long status = 0;
  const std::int64_t seen = seen_now(pages, number, [&]() -> std::int64_t {
    status = system_call(SYS_clock_gettime, clock, result);
    return status == 0 ? time->seconds * second + time->nanoseconds : 0;
  });
  if (status != 0) return status;
  time->seconds = seen / second;
  time->nanoseconds = seen % second;
  return 0;
}

long fl_gettimeofday(void* result, void* zone) {
  Pages* pages = own_pages();
  count(pages, CLOCK_REALTIME);
  auto* time = static_cast<Timeval*>(result);
  long status = 0;
  const std::int64_t seen = seen_now(pages, CLOCK_REALTIME, [&]() -> std::int64_t {
    status = system_call(SYS_gettimeofday, reinterpret_cast<long>(result), zone);
    return status == 0 && time != nullptr ? time->seconds * second + time->microseconds * 1000 : 0;
  });
  if (status != 0 || time == nullptr) return status;
  time->seconds = seen / second;
  time->microseconds = seen % second / 1000;
  return 0;
}

long fl_time(std::int64_t* result) {
  Pages* pages = own_pages();
  count(pages, CLOCK_REALTIME);
  const std::int64_t seconds = seen_now(pages, CLOCK_REALTIME, [] { return true_time(CLOCK_REALTIME); }) / second;
  if (result != nullptr) *result = seconds;
  return seconds;
}

// In a borrowed thread, on the scratch stack, with all signals blocked.
FL_STUB void fl_clock_probe(void (*resume)()) {
  Scratch& scratch = own_pages()->scratch;
  for (int probe = 0; probe < probe_count; ++probe) {
    const int clock = probe == probe_mono ? CLOCK_MONOTONIC : CLOCK_REALTIME;
    for (int i = 0; i < sample_count; ++i) {
      Sample& sample = scratch.samples[probe][i];
      sample.before = true_time(clock);
      sample.seen = read_entry(scratch, probe);
      sample.after = true_time(clock);
    }
  }
  __atomic_fetch_add(&scratch.generation, 1, __ATOMIC_RELEASE);
  // Whoever waits for this takes the thread from here; if nobody does, it goes back by itself.
  constexpr std::int64_t patience = second / 5;
  const std::int64_t until = true_time(CLOCK_MONOTONIC) + patience;
  while (true_time(CLOCK_MONOTONIC) < until) continue;
  resume();
}

#define FL_ENTRY(name)                                                                                       \
  ".balign 16\n .hidden fl_enter_" #name "\n .globl fl_enter_" #name "\n fl_enter_" #name ": " FL_ENTER_STUB \
  "fl_" #name "\n"

asm(".pushsection fl_clock_stub, \"ax\", %progbits\n" FL_ENTRY(clock_gettime) FL_ENTRY(gettimeofday)
        FL_ENTRY(time) ".popsection");

extern "C" {
[[gnu::visibility("hidden")]] extern const std::byte __start_fl_clock_stub[];
[[gnu::visibility("hidden")]] extern const std::byte __stop_fl_clock_stub[];
[[gnu::visibility("hidden")]] extern const std::byte fl_enter_clock_gettime[];
[[gnu::visibility("hidden")]] extern const std::byte fl_enter_gettimeofday[];
[[gnu::visibility("hidden")]] extern const std::byte fl_enter_time[];
}

std::span<const std::byte> stub_code() { return {__start_fl_clock_stub, __stop_fl_clock_stub}; }

StubOffsets stub_offsets() {
  const auto offset = [](const void* place) {
    return static_cast<std::size_t>(static_cast<const std::byte*>(place) - __start_fl_clock_stub);
  };
  return {.entries = {offset(fl_enter_clock_gettime), offset(fl_enter_gettimeofday), offset(fl_enter_time)},
          .probe = offset(reinterpret_cast<const void*>(&fl_clock_probe))};
}

}  // namespace faultline::live::clock
