// Threads, for the one thing the checker uses them for: independent keys. Private to checker/; the only place with
// threads or a clock.
#pragma once

#include <cstddef>
#include <functional>

#include <faultline/checker.hpp>

namespace faultline {

// Calls work(i) once for each i below `count`, on up to `threads` threads that take the next index when they are free. `meanwhile` is
// called from the calling thread some ten times a second until all are done; with one thread everything runs in the calling thread and
// `meanwhile` is never called. Fewer threads do where the machine gives no more. What `work` throws ends the rest and is thrown here.
void for_each_in_parallel(std::size_t count, unsigned threads, const std::function<void(std::size_t)>& work,
                          const std::function<void()>& meanwhile);

inline bool lacks_clock(const CheckOptions& options) {
  return !options.elapsed && options.time_limit != Duration::max();
}
// The options with a clock that starts now, if they lack one.
CheckOptions with_clock(CheckOptions options);

}  // namespace faultline
