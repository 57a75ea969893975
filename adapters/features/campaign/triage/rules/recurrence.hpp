// Recurrence: how often a finding of a live run came again when its faults were repeated, and what follows from that.
// Pure.
#pragma once

#include <cstddef>
#include <string>

namespace faultline::triage {

// A stored count above this is a mistake.
inline constexpr std::size_t most_replays = 1'000'000;

struct Recurrence {
  // The run that first showed the finding is not among these, since it was chosen for having failed.
  std::size_t replays = 0, recurred = 0;
  // Replays since the last recurrence. They count once the finding recurs again. Until then the bug may have been fixed
  // where Faultline cannot see it, as in a library, and they would dilute the rate.
  std::size_t pending = 0;

  // Counts a replay of a system that is known to be unchanged.
  void add(bool has_recurred);
  // Counts a replay of a system that only seems to be.
  void add_later(bool has_recurred);
};

// Shrinking replays its result until it has recurred so often, or has had so many runs.
struct RateGoal {
  std::size_t recurrences = 0, most_runs = 0;
};
// A run that recurs stops early, so it costs less than those that it saves: 3 of 3 take 12 runs to confirm, 6 of 6 take 6.
inline constexpr RateGoal rough_rate{3, 8}, refined_rate{6, 16};

// The fewest replays in a row that a finding which is still there would miss with a probability of at most 0.5 %. Its rate
// is itself uncertain, so this takes a lower bound of it. REQUIRES: rate.recurred > 0.
std::size_t runs_to_confirm(const Recurrence& rate);

// "did not recur in 1 try; it recurred in 3 of 3 before"
std::string recurrence_text(bool came, std::size_t tries, const Recurrence& before);

}  // namespace faultline::triage
