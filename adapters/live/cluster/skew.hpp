// How far the clocks of a node are off, as completions say it. Private to adapters/live/cluster.
#pragma once

#include <cmath>

#include <faultline/live/clock.hpp>

namespace faultline::live {

// Of the clocks the change is about, the one that is off by more.
inline Duration skew_of(const ClockSkew& skew, ClockGroup group) {
  if (group == ClockGroup::wall) return skew.wall;
  if (group == ClockGroup::mono) return skew.mono;
  return std::chrono::abs(skew.wall) >= std::chrono::abs(skew.mono) ? skew.wall : skew.mono;
}

inline double milliseconds(Duration duration) {
  constexpr double per_millisecond = 1e6;
  return std::round(static_cast<double>(duration.count()) / 1e3) * 1e3 / per_millisecond;
}

inline std::int64_t whole_milliseconds(Duration duration) {
  return std::chrono::round<std::chrono::milliseconds>(duration).count();
}

}  // namespace faultline::live
