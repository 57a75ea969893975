// The harness's side of the shared pages: publishing a table of clocks, and reading the counters. One writer at a time.
#pragma once

#include <time.h>

#include <cstdint>
#include <span>

#include <faultline/live/clock.hpp>

#include "pages.hpp"

namespace faultline::live::clock {

inline constexpr std::int64_t nanoseconds_per_second = 1'000'000'000;

// The true time, in nanoseconds.
std::int64_t read_clock(clockid_t clock);

// The table that is in force.
const Table& table_in(const Pages& pages);
void publish(Pages& pages, const Table& table);
// Publishes `current` with the change in all of these pages, and returns that table once the change is in force.
Result<Table> publish_change(std::span<Pages* const> all, const Table& current, const ClockChange& change);
// The process reads the true time after so long. An expiry that it has seen stays until clear_expiry().
void set_expiry(Pages& pages, Duration time);
bool has_expired(const Pages& pages);
// REQUIRES: the table in force is the true time.
void clear_expiry(Pages& pages);

// Without the readings of our own probes.
ClockReads reads_in(const Pages& pages);
// How long it takes until each clock that slews is right.
Duration time_to_settle(const Table& table);

}  // namespace faultline::live::clock
