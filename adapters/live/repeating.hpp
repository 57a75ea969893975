// Waits and periodic work that end as soon as their thread is asked to stop.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include <faultline/time.hpp>

namespace faultline::live {

// Returns whether the whole time has passed.
inline bool rest(Duration time, const std::stop_token& stop) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  return !std::condition_variable_any().wait_for(lock, stop, time, [&] { return stop.stop_requested(); });
}

inline std::jthread repeat_every(Duration pause, std::function<void()> work) {
  return std::jthread([pause, work = std::move(work)](const std::stop_token& stop) {
    while (rest(pause, stop)) work();
  });
}

}  // namespace faultline::live
