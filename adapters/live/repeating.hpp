// Waits and periodic work. Those that have a stop token end as soon as their thread is asked to stop.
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

// Returns whether the condition came to hold within the limit. It is asked at least once, and again after each pause.
inline bool poll_until(const std::function<bool()>& condition, Duration limit, Duration pause) {
  const auto until = std::chrono::steady_clock::now() + limit;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > until) return false;
    std::this_thread::sleep_for(pause);
  }
  return true;
}

inline std::jthread repeat_every(Duration pause, std::function<void()> work) {
  return std::jthread([pause, work = std::move(work)](const std::stop_token& stop) {
    while (rest(pause, stop)) work();
  });
}

}  // namespace faultline::live
