// What a system says about the clocks on which its reads rely. It may say nothing. Pure.
#pragma once

#include <optional>

namespace faultline::suite {

struct ClockPromise {
  bool has_no_lease = false;             // Its reads are right whatever the clocks do.
  bool has_wall_clock_lease = false;     // A step of the wall clock may make a read stale.
  std::optional<double> max_drift = {};  // Its lease holds unless a clock is slower or faster by more than this share.
};

}  // namespace faultline::suite
