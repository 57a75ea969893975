// NemesisThreads: performs the nemesis's operations of a LiveWorld, in threads of its own. Private to adapters/live.
//
// Operations begin in the order in which they were submitted. The next one begins when the one before has completed, or
// has called let_next_fault_begin(). A new thread is started only if all others are in such a wait.
#pragma once

#include <functional>
#include <memory>

#include <faultline/live/target.hpp>
#include <faultline/rng.hpp>

namespace faultline::live {

class NemesisThreads {
 public:
  // `wake` is called from any of the threads when take_completions() has more, and never after the destructor has begun.
  // The destructor waits for `closing_limit`; a thread that is still in a call of the target then is left behind.
  NemesisThreads(Target& target, Rng rng, std::shared_ptr<EventBoard> events, std::function<void()> wake,
                 Duration closing_limit);
  ~NemesisThreads();
  NemesisThreads(const NemesisThreads&) = delete;
  NemesisThreads& operator=(const NemesisThreads&) = delete;

  Result<void> start();
  void submit(const Event& invocation);
  std::vector<Event> take_completions();

  struct Shared;

 private:
  std::shared_ptr<Shared> shared_;
  Duration closing_limit_;
};

// Called by a FaultPort whose fault is now in force and only waits. It has no effect in other threads than the nemesis's.
void let_next_fault_begin();

// The completion of an operation that was not performed.
Event refused(const Event& invocation, const std::string& why);

}  // namespace faultline::live
