// Stall: stops one thread in the middle of a call while the others make theirs. Private to this directory.
//
// Many races need a thread to stand still between two instructions for as long as whole calls of another take. The
// scheduler does that a few hundred times a second, and hardly ever within a scenario of a microsecond. So another thread
// sends the signal SIGURG, whose handler waits. Where it arrives is chance; the thread only learns how long to wait before
// the chosen call, so that it arrives during that call as often as it can.
#pragma once

#include <pthread.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>

#include <faultline/rng.hpp>

namespace faultline::detail {

class Stall {
 public:
  // The signal is handled while any Stall exists, unless the program handles or ignores it itself.
  Stall();
  ~Stall();
  Stall(const Stall&) = delete;
  Stall& operator=(const Stall&) = delete;

  [[nodiscard]] bool is_possible() const { return has_signal_; }
  // Before a scenario, while no other thread uses this. `others` is the number of threads that will call outrun().
  // One of the first `calls` of the stalled thread is chosen.
  void prepare(unsigned others, std::size_t calls, Rng& rng);
  // One thread makes its calls with this,
  void suffer(const std::atomic<bool>& is_stopped, const std::function<void()>& calls);
  // and the others with this. Exactly one of them `sends` the signal. All stop waiting once `is_stopped` is set.
  void outrun(bool sends, const std::atomic<bool>& is_stopped, const std::function<void()>& calls);

 private:
  using Clock = std::chrono::steady_clock;
  enum class Phase : std::uint8_t { absent, waiting, calling, stalled, finished };

  static void on_signal(int);
  static void on_call(bool begins);

  bool has_signal_ = false;
  Clock::duration latency_ = std::chrono::microseconds(2);  // of the signal, as far as it has been learnt
  std::uint64_t calls_before_ = 0;                          // the chosen one
  const std::atomic<bool>* is_stopped_ = nullptr;
  std::atomic<pthread_t> thread_{};
  alignas(64) std::atomic<Phase> phase_{Phase::absent};
  std::atomic<Phase> hit_{Phase::absent};  // the phase in which the signal arrived
  std::atomic<bool> is_sent_{false};
  alignas(64) std::atomic<unsigned> running_{0};  // the other threads that have calls left
};

}  // namespace faultline::detail
