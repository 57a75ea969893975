// Overload: Patience notices when this thread wakes late, but the scheduler can keep it prompt while the daemons starve.
#pragma once

#include <faultline/recovery.hpp>

#include <algorithm>
#include <cstdlib>
#include <thread>

namespace faultline::live {

// Counts the whole limit as lost if the machine is overloaded. A hunt has a load of about 4 for each core, and healthy etcd
// clusters stop electing leaders at about 30.
inline void allow_for_overload(Patience& patience, Duration limit) {
  constexpr double most_load_per_core = 12;
  double load = 0;
  if (!patience.is_starved() && ::getloadavg(&load, 1) == 1 &&
      load > most_load_per_core * std::max(1U, std::thread::hardware_concurrency()))
    patience.slept({}, limit);
}

}  // namespace faultline::live
