#include "replay.hpp"

namespace faultline::triage {

void Replay::run(WatchedRun perform) {
  Trials trials(std::move(perform));
  trials.finish([&] { return !needs_try(); },
                [&] { trials.start(reproducer_, std::bind_front(&Replay::count, this)); });
}

void Replay::count(const Trial& trial) {
  ++tries_;
  has_recurred_ = reproducer_.findings.empty() ? !trial.outcome.findings.empty() : trial.kind == Trial::Kind::recurred;
  if (has_recurred_ || trial.kind == Trial::Kind::missed) reproducer_.rate.add_later(has_recurred_);
  if (reproducer_.run.is_deterministic) ++reproducer_.run.seed;
}

std::string Replay::summary() const {
  return reproducer_.findings.empty() ? "" : recurrence_text(has_recurred_, tries_, before_);
}

}  // namespace faultline::triage
