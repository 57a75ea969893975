#include "replay.hpp"

#include "adapters/platform/spelling.hpp"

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
  const Finding* again = reproducer_.recurrence_in(trial.outcome.findings);
  if (again != nullptr && !reproducer_.has_cause_of(*again)) other_cause_ = finding_name(*again);
  if (reproducer_.run.deterministic()) reproducer_.run.seed.set(reproducer_.run.seed() + 1);
}

std::string Replay::summary() const {
  if (reproducer_.findings.empty()) return {};
  const std::string text = recurrence_text(has_recurred_, tries_, before_);
  return other_cause_.empty() ? text : text + "; this time its cause is " + harmless_line(other_cause_);
}

}  // namespace faultline::triage
