// Injector: plays rounds of faults on the hosts of a cluster in service. The Operator decides when one may begin.
//
// It writes the same notes into the history as the nemesis of any other run. One thread.
#pragma once

#include <map>

#include <faultline/nemesis.hpp>

#include "adapters/features/deployment/run/settling.hpp"
#include "host_survey.hpp"

namespace faultline::runner {

class Injector {
 public:
  struct Hooks {
    std::function<void(Event)> record;  // returns once the note is in the history
    std::function<void(const std::string&)> print;
    std::function<bool()> is_ending;
  };

  // The references outlive it. REQUIRES: MemberHosts::begin() has succeeded.
  Injector(const RunConfig& config, live::remote::MemberHosts& hosts, const Settling& settling, Hooks hooks)
      : config_(config), hosts_(hosts), settling_(settling), hooks_(std::move(hooks)) {}

  // Every fault that it begins is healed before it returns. The error says why no further round may follow.
  Result<void> play(const FaultRound& round);
  // Whether a member that the last round relied on has failed.
  [[nodiscard]] bool was_disturbed() const { return was_refused_ || hosts_.why_lifted(); }

 private:
  Result<void> perform(const char* step, const TimedFault& timed);
  Result<void> start(const TimedFault& timed);
  // Tells the hosts to end their faults when the next one is due, or soon if it is being extended.
  // Returns the members whose hosts had done so already. REQUIRES: a fault is in force.
  Nodes allow_faults();
  void note_lapse(const Nodes& members);
  // Waits until `is_over`, and returns false if the round has to end before that.
  bool hold_until(const std::function<bool()>& is_over);
  Result<void> await_majority(const FaultRound& round);
  [[nodiscard]] bool has_majority_served() const;
  [[nodiscard]] std::optional<std::string> reason_to_heal();

  const RunConfig& config_;
  live::remote::MemberHosts& hosts_;
  const Settling& settling_;
  const Hooks hooks_;
  NemesisProcess nemesis_{Rng(config_.seed)};
  // These are of the current round.
  struct InForce {
    const TimedFault* timed = nullptr;
    Duration latest_end{};  // as the plan has promised it
  };
  Stopwatch round_time_;
  std::multimap<Duration, InForce> in_force_;  // by the time of their end
  bool is_awaiting_majority_ = false;
  Stopwatch since_allowed_;
  Nodes untouched_;
  bool expects_writes_ = false, was_refused_ = false, was_lifted_ = false;
  Stopwatch since_last_step_;
  std::optional<std::string> why_ended_early_;
};

}  // namespace faultline::runner
