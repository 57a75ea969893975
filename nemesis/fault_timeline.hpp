// FaultTimeline: the faults that a live run injected before a finding, and the smaller schedules to try in their place.
//
// A live run takes seconds and fails only now and then, so shrinking can afford few candidates. The timeline proposes the
// likely ones first, and turns any subset of its faults into an episode: a schedule that stands by itself, aims at the
// roles that the victims had, and can be performed many times in one run. Pure.
#pragma once

#include <faultline/schedule.hpp>
#include <faultline/system_event.hpp>

#include "history/notes/fault_record.hpp"

namespace faultline {

// A fault that a run applied.
struct InjectedFault {
  Decision decision;  // with its trigger, and the nodes that it hit
  Duration asked{}, applied{};
  Value done;  // what the world reported, such as {"killed":{"n1":4711}}
  FaultRecord record = {};
};
// In the order of schedule_from_history().
std::vector<InjectedFault> injected_faults(const History& history);

class FaultTimeline {
 public:
  using Faults = std::vector<Decision>;

  // Faults that began after `until` are left out.
  FaultTimeline(const History& history, Instant until);

  // Each has its time and its nodes, so that any subset is a valid schedule.
  [[nodiscard]] const Faults& faults() const { return faults_; }
  // Subsets of faults(), the likeliest cause first. `nodes` are those that the finding names.
  [[nodiscard]] std::vector<Faults> suspects(const Nodes& nodes) const;

  // Removes the faults or episodes that came too late from a schedule of this run, and leaves the others as they are.
  [[nodiscard]] Schedule cut(Schedule recorded) const;

  struct Episode {
    Faults decisions;
    Duration length{};  // from the start of the run to the end of its last fault
  };
  // REQUIRES: `some` has ids of faults(), in their order. Its faults may have been simplified.
  [[nodiscard]] Episode episode(const Faults& some) const;

 private:
  [[nodiscard]] std::vector<Faults> bursts() const;
  // The selector "primaries" or "follower"; empty if the node had no known role then.
  [[nodiscard]] std::string role_of(const NodeName& node, Duration time) const;
  [[nodiscard]] Decision aimed(Decision decision, std::span<const Decision> earlier) const;

  Faults faults_;
  std::map<std::uint64_t, InjectedFault> injected_;  // by id; also those that came too late
  std::map<std::uint64_t, Fault> asked_for_;         // by id: with the role that it was aimed at, if any
  std::vector<SystemEvent> samples_;
  std::size_t episodes_ = 0;  // composed ones that began in time
};

// Performs the schedule `rounds` times. Each further round begins once the cluster has recovered from the one before.
Schedule repeated(const Schedule& schedule, std::size_t rounds);

// "the leader is paused (1.2 s), then the same node is killed (100 ms)"; "no fault" if it is empty.
std::string schedule_text(const Schedule& schedule);

}  // namespace faultline
