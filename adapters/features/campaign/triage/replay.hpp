// Replay: the tries of a plain replay, which the user watches one after the other until the finding recurs.
#pragma once

#include "trials.hpp"

namespace faultline::triage {

class Replay {
 public:
  // A reproducer without findings looks for any.
  Replay(Reproducer reproducer, std::size_t most_tries)
      : reproducer_(std::move(reproducer)), before_(reproducer_.rate), most_tries_(most_tries) {}

  // A try that reports no outcome is the last. The functions below include a try as soon as it has reported.
  void run(WatchedRun perform);

  [[nodiscard]] bool needs_try() const { return tries_ < most_tries_ && !has_recurred_; }
  [[nodiscard]] std::size_t tries() const { return tries_; }
  [[nodiscard]] const Recurrence& rate() const { return reproducer_.rate; }
  [[nodiscard]] std::string summary() const;

 private:
  void count(const Trial& trial);

  Reproducer reproducer_;
  const Recurrence before_;
  const std::size_t most_tries_;
  std::size_t tries_ = 0;
  bool has_recurred_ = false;
  std::string other_cause_;  // with which it recurred
};

}  // namespace faultline::triage
