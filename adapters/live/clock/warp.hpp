// The arithmetic of a warped clock. The stub that runs in a patched process and the harness both include this file, so
// what the one shows and the other expects is the same function.
//
// A clock is a list of segments in order of time. From its base on, a segment says what the process sees at the true time t:
//   t + offset + (t - base) * slope / 2^32, rounded down, plus `amplitude` in every odd period.
// Slope is (rate - 1) * 2^32, so -2^32 freezes. A change is a segment whose base lies a little ahead, with the offset that keeps the clock
// continuous there: readers switch by the time they read, not by when they see the change.
//
// All times in nanoseconds. This header is freestanding.
#pragma once

#include <cstdint>

namespace faultline::live::clock {

inline constexpr int clock_count = 12;  // by clockid_t, CLOCK_REALTIME … CLOCK_TAI
inline constexpr int segment_count = 4;
inline constexpr std::int64_t never = INT64_MAX;  // the base of a segment that is not used

__extension__ typedef __int128 Wide;

struct Segment {
  std::int64_t base = never;
  std::int64_t offset = 0;
  std::int64_t slope = 0;
  std::int64_t amplitude = 0;
  std::int64_t period = 0;

  friend bool operator==(const Segment&, const Segment&) = default;
};

// The first segment also holds before its base.
struct Warp {
  Segment segments[segment_count];

  friend bool operator==(const Warp&, const Warp&) = default;
};

struct Table {
  Warp clocks[clock_count];
};

// Never negative, as the kernel's clocks never are.
[[gnu::always_inline]] inline std::int64_t warped(const Segment& s, std::int64_t t) {
  const std::int64_t elapsed = t - s.base;
  std::int64_t seen = t + s.offset + static_cast<std::int64_t>((static_cast<Wide>(elapsed) * s.slope) >> 32);
  if (s.period > 0 && elapsed >= 0 && elapsed / s.period % 2 == 1) seen += s.amplitude;
  return seen < 0 ? 0 : seen;
}

}  // namespace faultline::live::clock
