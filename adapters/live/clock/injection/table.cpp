#include "table.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <thread>
#include <vector>

#include "segments.hpp"

namespace faultline::live::clock {
namespace {

// How far ahead a change is published, so that no reader meets it late.
constexpr auto lead = std::chrono::milliseconds(2);

constexpr std::array wall_clocks = {CLOCK_REALTIME, CLOCK_REALTIME_COARSE, CLOCK_TAI};
constexpr std::array mono_clocks = {CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_MONOTONIC_COARSE, CLOCK_BOOTTIME};

template <class Clocks>
std::uint64_t sum(const Scratch& scratch, const Clocks& clocks) {
  std::uint64_t total = 0;
  for (const clockid_t clock : clocks) total += __atomic_load_n(&scratch.reads[clock], __ATOMIC_RELAXED);
  return total;
}

// When a change comes into force, by each clock it is about.
struct Due {
  clockid_t clock;
  std::int64_t at;
};

std::vector<Due> due_in(Duration time, ClockGroup group) {
  std::vector<Due> due;
  const auto add = [&](const auto& clocks) {
    for (const clockid_t clock : clocks) due.push_back({clock, read_clock(clock) + time.count()});
  };
  if (group != ClockGroup::mono) add(wall_clocks);
  if (group != ClockGroup::wall) add(mono_clocks);
  return due;
}

// Whether every clock is `margin` before it.
bool is_early(const std::vector<Due>& due, Duration margin) {
  return std::all_of(due.begin(), due.end(), [&](const Due& d) { return read_clock(d.clock) + margin.count() < d.at; });
}
bool is_over(const std::vector<Due>& due) {
  return std::all_of(due.begin(), due.end(), [](const Due& d) { return read_clock(d.clock) >= d.at; });
}

bool is_monotonic(clockid_t clock) {
  return std::find(mono_clocks.begin(), mono_clocks.end(), clock) != mono_clocks.end();
}

// The table is valid from switch_tables() on.
void prepare(Pages& pages, const Table& next) {
  Parameters& p = pages.parameters;
  p.tables[(__atomic_load_n(&p.version, __ATOMIC_RELAXED) + 1) & 1] = next;
}
void switch_tables(Pages& pages) { __atomic_fetch_add(&pages.parameters.version, 1, __ATOMIC_RELEASE); }

}  // namespace

std::int64_t read_clock(clockid_t clock) {
  timespec now{};
  ::clock_gettime(clock, &now);
  return std::int64_t{now.tv_sec} * nanoseconds_per_second + now.tv_nsec;
}

const Table& table_in(const Pages& pages) {
  return pages.parameters.tables[__atomic_load_n(&pages.parameters.version, __ATOMIC_RELAXED) & 1];
}

void publish(Pages& pages, const Table& table) {
  prepare(pages, table);
  switch_tables(pages);
}

Result<Table> publish_change(std::span<Pages* const> all, const Table& current, const ClockChange& change) {
  if (auto checked = check_change(change); !checked) return checked.error();
  constexpr auto margin = lead / 4;
  constexpr int attempts = 1000;
  for (int attempt = 0; attempt < attempts; ++attempt) {
    const std::vector<Due> due = due_in(lead, change.group);
    Table next = current;
    for (const Due& d : due) {
      const std::int64_t now = d.at - Duration(lead).count();
      next.clocks[d.clock] = changed(next.clocks[d.clock], change, is_monotonic(d.clock), now, d.at);
    }
    for (Pages* pages : all) prepare(*pages, next);
    if (!is_early(due, margin)) continue;  // we were held up: readers would see the clock first go on, then step
    for (Pages* pages : all) switch_tables(*pages);
    while (!is_over(due)) std::this_thread::sleep_for(margin);
    return next;
  }
  return Error::environment("faultline gets too little CPU time to change a clock", "run fewer tests at once");
}

// Each clock has its own, so that the stub has to read no second one.
void set_expiry(Pages& pages, Duration time) {
  for (const Due& due : due_in(time, ClockGroup::both))
    __atomic_store_n(&pages.parameters.expiries[due.clock], due.at, __ATOMIC_RELAXED);
}

bool has_expired(const Pages& pages) { return __atomic_load_n(&pages.scratch.has_expired, __ATOMIC_SEQ_CST) != 0; }

void clear_expiry(Pages& pages) {
  for (std::int64_t& expiry : pages.parameters.expiries) __atomic_store_n(&expiry, 0, __ATOMIC_RELAXED);
  __atomic_store_n(&pages.scratch.has_expired, 0, __ATOMIC_SEQ_CST);
}

ClockReads reads_in(const Pages& pages) {
  const Scratch& scratch = pages.scratch;
  // A probe reads mono through one entry and wall through three.
  const std::uint64_t probed = __atomic_load_n(&scratch.generation, __ATOMIC_RELAXED) * sample_count;
  return {.wall = sum(scratch, wall_clocks) - 3 * probed, .mono = sum(scratch, mono_clocks) - probed};
}

Duration time_to_settle(const Table& table) {
  // Each by itself: they run at slightly different speeds, and coarse ones lag.
  Duration longest{};
  const auto look = [&](const auto& clocks) {
    for (const clockid_t clock : clocks) {
      const std::int64_t now = read_clock(clock);
      longest = std::max(longest, Duration(settles_at(table.clocks[clock], now) - now));
    }
  };
  look(wall_clocks);
  look(mono_clocks);
  return longest;
}

}  // namespace faultline::live::clock
