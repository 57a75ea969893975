#include "segments.hpp"

#include <algorithm>
#include <cmath>

namespace faultline::live::clock {
namespace {

constexpr std::int64_t unit_slope = std::int64_t{1} << 32;

int segment_at(const Warp& warp, std::int64_t t) {
  int i = segment_count - 1;
  while (i > 0 && t < warp.segments[i].base) --i;
  return i;
}

// How far the clock is off at t, without a strobe, which ends with its segment.
std::int64_t error_at(const Warp& warp, std::int64_t t) {
  Segment segment = warp.segments[segment_at(warp, t)];
  segment.period = 0;
  return warped(segment, t) - t;
}

std::int64_t slope_of(double rate) {
  return static_cast<std::int64_t>(std::llround((rate - 1) * static_cast<double>(unit_slope)));
}

// Half speed takes twice the error. A clock that is behind steps forward, which is monotonic, too.
void reset(Warp& warp, int& next, std::int64_t at, std::int64_t error, bool slew) {
  if (!slew || error <= 0) {
    warp.segments[next++] = {.base = at};
    return;
  }
  warp.segments[next++] = {.base = at, .offset = error, .slope = -unit_slope / 2};
  warp.segments[next++] = {.base = at + 2 * error};
}

// The first time in [from, until) at which a segment without a strobe shows the deadline; `until` if there is none.
std::int64_t steadily_reached_at(const Segment& segment, std::int64_t deadline, std::int64_t from, std::int64_t until) {
  const Wide rate = Wide{unit_slope} + segment.slope;
  const Wide missing = Wide{deadline} - segment.base - segment.offset;
  if (rate == 0) return missing <= 0 ? from : until;
  const Wide scaled = missing * unit_slope;
  const Wide elapsed = scaled / rate + (scaled % rate > 0 ? 1 : 0);
  return static_cast<std::int64_t>(std::clamp<Wide>(segment.base + elapsed, from, until));
}

// The same for a strobe, whose even and odd periods each show a steady clock.
std::int64_t strobe_reached_at(const Segment& segment, std::int64_t deadline, std::int64_t from, std::int64_t until) {
  std::int64_t first = until;
  for (const std::int64_t parity : {0, 1}) {
    Segment steady = segment;
    steady.offset += parity * segment.amplitude;
    const std::int64_t at = steadily_reached_at(steady, deadline, from, until);
    const std::int64_t periods = (at - segment.base) / segment.period;
    first = std::min(first, periods % 2 == parity ? at : segment.base + (periods + 1) * segment.period);
  }
  return first;
}

}  // namespace

std::int64_t reached_at(const Warp& warp, std::int64_t deadline, std::int64_t now) {
  if (deadline <= seen_at(warp, now)) return now;
  const std::int64_t horizon = now + Duration(std::chrono::years(100)).count();
  std::int64_t from = now;
  for (int i = segment_at(warp, now); i < segment_count && from < horizon; ++i) {
    const Segment& segment = warp.segments[i];
    const std::int64_t until = i + 1 < segment_count ? std::min(warp.segments[i + 1].base, horizon) : horizon;
    const auto solve = segment.period > 0 ? strobe_reached_at : steadily_reached_at;
    if (const std::int64_t at = solve(segment, deadline, from, until); at < until) return at;
    from = until;
  }
  return never;
}

std::int64_t seen_at(const Warp& warp, std::int64_t t) { return warped(warp.segments[segment_at(warp, t)], t); }

std::int64_t settles_at(const Warp& warp, std::int64_t now) {
  std::int64_t last = 0;
  for (const Segment& segment : warp.segments) {
    if (segment.base != never && segment.base > now) last = segment.base;
  }
  return last;
}

Warp changed(const Warp& warp, const ClockChange& change, bool monotonic, std::int64_t now, std::int64_t at) {
  FL_ASSERT(now <= at);
  Warp after;
  int next = 0;
  const int last = segment_at(warp, at);
  for (int i = segment_at(warp, now); i <= last; ++i) after.segments[next++] = warp.segments[i];
  constexpr int most_added = 2;
  FL_ASSERT(next <= segment_count - most_added);
  const Segment& current = warp.segments[last];
  const std::int64_t error = error_at(warp, at);
  switch (change.kind) {
    case ClockChange::Kind::jump:  // keeps the rate, ends a strobe
      after.segments[next++] = {.base = at, .offset = error + change.by.count(), .slope = current.slope};
      break;
    case ClockChange::Kind::rate:
      after.segments[next++] = {.base = at, .offset = error, .slope = slope_of(change.rate)};
      break;
    case ClockChange::Kind::strobe:
      after.segments[next++] = {
          .base = at, .offset = error, .amplitude = change.by.count(), .period = change.period.count()};
      break;
    case ClockChange::Kind::freeze: after.segments[next++] = {.base = at, .offset = error, .slope = -unit_slope}; break;
    case ClockChange::Kind::reset: reset(after, next, at, error, monotonic || change.slew); break;
  }
  return after;
}

}  // namespace faultline::live::clock

namespace faultline::live {

Result<void> check_change(const ClockChange& change) {
  constexpr double fastest = 1000;
  constexpr auto farthest = std::chrono::hours(24 * 365 * 10);
  if (change.kind == ClockChange::Kind::rate && !(change.rate >= 0 && change.rate <= fastest))
    return Error::bad_input("the rate of a clock must be between 0 and 1000");
  if (change.kind == ClockChange::Kind::strobe && change.period < std::chrono::microseconds(1))
    return Error::bad_input("the period of a strobing clock must be at least 1 us");
  if (change.by > farthest || change.by < -farthest)
    return Error::bad_input("a clock can be offset by at most 10 years");
  return {};
}

}  // namespace faultline::live
