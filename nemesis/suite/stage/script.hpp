// Script: steps that are taken in order, each when the wait before it has ended. Pure; one thread.
//
// A step may add further steps. They come before those that were already waiting, like the body of a function that it
// calls. So a step decides what follows by what has happened.
#pragma once

#include <deque>
#include <faultline/event.hpp>
#include <functional>
#include <vector>

namespace faultline::composed {

class Script {
 public:
  using Outcome = std::function<void(bool has_happened)>;

  // Waits until the condition holds or the limit has passed, and then calls `next`.
  void await(std::function<bool()> holds, Duration limit, Outcome next = {}) {
    added_.push_back({std::move(holds), limit, std::move(next)});
  }
  void sleep(Duration time) {
    await([] { return false; }, time);
  }
  void then(std::function<void()> step) {
    await([] { return true; }, {}, [step = std::move(step)](bool) { step(); });
  }
  // Takes the step with all that it adds, and then calls `next`, with false if give_up_attempt() has cut that short.
  void attempt(std::function<void()> step, Outcome next) {
    then(std::move(step));
    added_.push_back({.holds = [] { return true; }, .next = std::move(next), .ends_attempt = true});
  }
  // REQUIRES: an attempt is under way, and has no other within it.
  void give_up_attempt() {
    added_.clear();
    while (!waits_.front().ends_attempt) waits_.pop_front();
    waits_.front().holds = [] { return false; };
  }
  void abandon() {
    added_.clear();
    waits_.clear();
  }

  // Takes all steps that are due.
  void advance(Instant now) {
    for (;;) {
      for (; !added_.empty(); added_.pop_back()) waits_.push_front(std::move(added_.back()));
      if (waits_.empty()) return;
      Wait& wait = waits_.front();
      if (wait.began == no_time) wait.began = now;
      const bool has_happened = wait.holds();
      if (!has_happened && now - wait.began < wait.limit) return;
      const Outcome next = std::move(wait.next);
      waits_.pop_front();
      if (next) next(has_happened);
    }
  }

  [[nodiscard]] bool is_done() const { return waits_.empty() && added_.empty(); }

 private:
  struct Wait {
    std::function<bool()> holds;
    Duration limit{};
    Outcome next;
    Instant began = no_time;
    bool ends_attempt = false;
  };

  std::deque<Wait> waits_;
  std::vector<Wait> added_;  // by the step that is being taken
};

}  // namespace faultline::composed
