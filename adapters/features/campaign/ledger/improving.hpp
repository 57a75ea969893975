// How long a campaign may run failures again, to make them small and to find the first version that has them: as long as its runs take, so
// at most half of the campaign. A campaign that is shorter than what one failure may take has that, on each of its `parallel` processes. Pure.
#pragma once

#include <faultline/time.hpp>

#include <algorithm>
#include <cstddef>

#include "matrix.hpp"

namespace faultline::campaign {

class ImprovingTime {
 public:
  ImprovingTime(const Budget& budget, std::size_t parallel)
      : least_((budget.shrink + budget.shrink_live) * static_cast<Duration::rep>(parallel)) {}

  // A run, or one that improved a failure, took so long.
  void ran(Duration time) { ran_ += time; }
  void improved(Duration time) { improved_ += time; }

  // `to_run`: what the runs that are left will take; `promised`: what those that improve failures now may still take.
  [[nodiscard]] Duration left(Duration to_run, Duration promised) const {
    return std::max(Duration::zero(), std::max(least_, ran_ + to_run) - improved_ - promised);
  }

 private:
  Duration least_, ran_{}, improved_{};
};

}  // namespace faultline::campaign
