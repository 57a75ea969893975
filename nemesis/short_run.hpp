// The nemesis of a run whose length is known.
#pragma once

#include <faultline/nemesis.hpp>

namespace faultline {

struct ClockSkewOptions {
  std::optional<Duration>
      size;  // of each jump and strobe; without it they are random, and the leader's step is an hour
  // A run with the packages `clock` and `partition` begins by cutting off the leader, with a slow monotonic clock, a wall
  // clock that steps back, or both. The faults of its seed follow.
  bool slows_leader = false, steps_leader = false;
};

// As make_nemesis() without `run`, but until each package has had a turn, faults and gaps are shortened as far as that takes: so a short
// run sees all of them. A run that is long enough is what it would be anyway.
Result<Nemesis> make_nemesis(std::span<const std::string> names, const NemesisOptions& options, Duration run,
                             const ClockSkewOptions& skew = {});

}  // namespace faultline
