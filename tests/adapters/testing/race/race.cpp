// A data race between two recorded calls that do not overlap. ThreadSanitizer has to report it.
#include <faultline/recorder.hpp>

#include <atomic>
#include <thread>

int main() {
  long unguarded = 0;
  std::atomic<int> turn{0};  // It is relaxed, and so orders nothing.
  faultline::HistoryRecorder recorder;
  const auto increment = [&](int own_turn) {
    while (turn.load(std::memory_order_relaxed) != own_turn) std::this_thread::yield();
    recorder.client().record("inc", [&] { return ++unguarded; });
    (void)recorder.client();
    turn.store(own_turn + 1, std::memory_order_relaxed);
  };
  std::thread first(increment, 0), second(increment, 1);
  first.join();
  second.join();
}
