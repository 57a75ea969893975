// The time that explaining a violation may take. Shrinking, hints, causes and weaker levels share it. Not installed.
#pragma once

#include <algorithm>

#include <faultline/checker.hpp>

namespace faultline {

inline Duration explaining_limit(const CheckOptions& options, Duration search) {
  if (!options.explain_briefly) return options.explain_limit;
  // The rest of the second, or of the factor of ten, is for the prefix and for the step in progress.
  constexpr Duration least = std::chrono::milliseconds(700);
  return std::min(options.explain_limit, std::max(least, 7 * search));
}

// Shrinking may use up that limit. The search for the core's longest legal prefix, which follows it, ends at this one.
inline Duration with_time_for_prefix(Duration limit) { return limit + limit / 5; }

// The options with a time limit at which the time for explaining this verdict ends.
inline CheckOptions with_explaining_deadline(CheckOptions options, const Verdict& verdict) {
  if (!options.explain_briefly || !options.elapsed) return options;
  const Duration left = explaining_limit(options, verdict.cost.time - verdict.explaining) - verdict.explaining;
  options.time_limit = std::min(options.time_limit, options.elapsed() + std::max(left, Duration{}));
  return options;
}

}  // namespace faultline
