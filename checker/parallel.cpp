#include "parallel.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <thread>
#include <vector>

namespace faultline {

namespace {

void for_each_here(std::size_t count, const std::function<void(std::size_t)>& work) {
  for (std::size_t i = 0; i < count; ++i) work(i);
}

// As many of the wanted threads as the machine gives.
std::vector<std::jthread> start(std::size_t wanted, const std::function<void()>& worker) {
  std::vector<std::jthread> pool;
  pool.reserve(wanted);
  try {
    while (pool.size() < wanted) pool.emplace_back(worker);
  } catch (const std::exception&) {  // no room for another stack, or too many threads: those that run do the work
  }
  return pool;
}

}  // namespace

void for_each_in_parallel(std::size_t count, unsigned threads, const std::function<void(std::size_t)>& work,
                          const std::function<void()>& meanwhile) {
  if (threads <= 1 || count <= 1) return for_each_here(count, work);
  constexpr auto tick = std::chrono::milliseconds(100);
  std::atomic<std::size_t> next{0};
  std::mutex mutex;
  std::condition_variable finished;
  std::size_t done = 0;          // threads
  std::exception_ptr exception;  // the first
  const std::vector<std::jthread> pool = start(std::min<std::size_t>(threads, count), [&] {
    std::exception_ptr thrown;
    try {
      for (std::size_t i = next++; i < count; i = next++) work(i);
    } catch (...) {
      thrown = std::current_exception();
      next = count;
    }
    const std::lock_guard lock(mutex);
    if (!exception) exception = thrown;
    ++done;
    finished.notify_one();
  });
  if (pool.empty()) return for_each_here(count, work);
  std::unique_lock lock(mutex);
  while (!finished.wait_for(lock, tick, [&] { return done == pool.size(); })) {
    lock.unlock();
    meanwhile();
    lock.lock();
  }
  if (exception) std::rethrow_exception(exception);
}

CheckOptions with_clock(CheckOptions options) {
  if (!lacks_clock(options)) return options;
  using Clock = std::chrono::steady_clock;
  options.elapsed = [begun = Clock::now()] { return std::chrono::duration_cast<Duration>(Clock::now() - begun); };
  return options;
}

}  // namespace faultline
