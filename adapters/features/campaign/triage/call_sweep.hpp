// CallSweep plans the replays that strike the other file calls of a transition, and finds the recorded call among them.
//
// A schedule names a file call by its number, so one added write moves a bug from call 2 to call 3. A *shift* is added to
// every such number of the schedule. The sweep tries the shifts 0, 1, -1, 2 and so on: down to the first call, and up
// until the strikes wait in vain. A timed fault belongs to no transition, so it gets only the nearest shifts. Pure.
#pragma once

#include <map>
#include <optional>

#include "rules/needed_steps.hpp"

namespace faultline::triage {

using Shift = std::int64_t;

// Returns the schedule with its file calls shifted, but not below the first.
Schedule shifted(Schedule schedule, Shift shift);

// Returns the last call that was struck before a finding, as "rename snap/*.tmp". It is empty if none was recorded.
std::string call_struck_before(const History& history, Instant seen);

class CallSweep {
 public:
  struct Options {
    std::size_t rounds_per_call = 1;  // fewer will do once a call has had three runs
    std::string struck_call = {};     // in the run of the finding
    StepNames steps = {};             // that the finding needs
  };

  // The sweep of a schedule that numbers no file call is complete from the start.
  CallSweep(Schedule round, Options options);

  // Returns the shift of the next run, or nothing while it waits for runs or has ended. Call add() when that run ends.
  std::optional<Shift> take_next();
  // `has_verdict` is false for a run that was undecided.
  void add(Shift shift, const History& history, bool has_verdict);

  // Returns the nearest shift that still lacks evidence, or nothing if the sweep is complete.
  [[nodiscard]] std::optional<Shift> first_gap() const;
  // Returns the nearest shift that struck the recorded call, or else the nearest that struck any.
  [[nodiscard]] Shift best_shift() const;
  [[nodiscard]] std::size_t calls_struck() const;
  // Returns the number of the call that the schedule's last strike hits. REQUIRES: the schedule has a strike.
  [[nodiscard]] std::int64_t call_at(Shift shift) const;

 private:
  struct Evidence {
    std::size_t started = 0, ended = 0;
    std::size_t runs = 0;  // that tested the call
    std::size_t hits = 0, misses = 0;
    bool has_recorded_call = false;
  };

  [[nodiscard]] Evidence evidence_at(Shift shift) const;
  [[nodiscard]] bool is_tested(Shift shift) const;
  [[nodiscard]] std::vector<Shift> shifts_in_order() const;

  const Schedule round_;
  const Options options_;
  const std::vector<std::int64_t> calls_;  // the numbers in one round
  std::map<Shift, Evidence> evidence_;
};

}  // namespace faultline::triage
