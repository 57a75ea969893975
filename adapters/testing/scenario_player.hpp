// ScenarioPlayer: plays short random scenarios of a stress test on several threads. Private to this directory.
//
// Thread 0 leads: it makes the object, plays the sequential calls, and hands the history on. The others wait for it by
// spinning, because a thread that has to be woken arrives microseconds late, when a scenario is already over.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <faultline/rng.hpp>
#include <faultline/stress.hpp>

#include "stall.hpp"

namespace faultline::detail {

// The cores on which this thread may run, beginning with its present one. Empty if the system does not say.
std::vector<int> usable_cores();

class ScenarioPlayer {
 public:
  // `subject` must outlive it.
  ScenarioPlayer(const StressSubject& subject, unsigned threads, std::vector<int> cores);

  // Every thread calls this first, with its number.
  void pin(unsigned thread) const;
  // The other threads call this. It returns after stop().
  void follow(unsigned thread);
  // Thread 0 calls this for each scenario, with the most operations in each of its parts. Nullopt after stop().
  std::optional<History> play(unsigned length);
  void stop() { is_stopped_ = true; }

  // Any thread may ask these.
  [[nodiscard]] std::string thrown() const;     // a sentence about the first exception, or empty
  [[nodiscard]] std::string in_flight() const;  // the operations that have not returned, or empty

 private:
  struct Step {
    std::size_t operation = 0;
    int first = 0, value = 0;
    std::uint64_t delay = 0;  // iterations of an empty loop before it
  };
  // The part of one thread in a scenario.
  struct alignas(64) Seat {
    std::vector<std::size_t> operations;  // those that this thread may perform
    std::vector<Step> steps;
    HistoryRecorder::Client* client = nullptr;
    std::atomic<const StressOperation*> performing{nullptr};
  };

  std::vector<Step> sample_steps(const std::vector<std::size_t>& operations, std::uint64_t count);
  void perform(Seat& seat, const std::vector<Step>& steps);
  // The part of a scenario that the threads play at the same time.
  void race(std::size_t seat);
  void note_exception(const std::string& thrower);
  // Waits for all threads. False after stop().
  bool meet();

  const StressSubject& subject_;
  const std::vector<int> cores_;
  std::vector<Seat> seats_;
  std::size_t leaders_seat_ = 0;             // in this scenario; the other threads follow in turn
  std::optional<std::size_t> stalled_seat_;  // in this scenario
  Stall stall_;
  std::vector<std::size_t> all_operations_;
  Rng rng_{1};
  std::uint64_t values_ = 0;  // of this scenario; 0: each is new
  int last_value_ = 0;
  std::optional<HistoryRecorder> recorder_;
  std::shared_ptr<void> object_;
  std::atomic<bool> is_stopped_{false};
  alignas(64) std::atomic<std::uint64_t> arrivals_{0};
  mutable std::mutex thrown_mutex_;
  std::string thrown_;
};

}  // namespace faultline::detail
