// DeploymentRun: the part of a live run that concerns a running cluster and the user's own faults. For any other run it
// does nothing. Main thread only.
#pragma once

#include "member_changes.hpp"
#include "operator.hpp"
#include "record/probe_goals.hpp"

namespace faultline::runner {

// From that time on, a node that does not serve may not be the cluster's fault.
struct OwnFault {
  std::string reason;
  Instant since;
  bool is_final = false;  // otherwise it is withdrawn when the node is reached again
};

class DeploymentRun {
 public:
  // The references outlive it.
  DeploymentRun(const RunConfig& config, live::Target& target, Progress& console)
      : config_(config), running_(dynamic_cast<live::RunningTarget*>(&target)), console_(console) {}

  // Keeps other runs from striking the cluster until finish(). This comes before the first probe, since a run that watched
  // the strikes of another would blame the cluster for them.
  Result<void> claim();
  // Called just before the workload begins. `before` is what the cluster served then. See Operator for `wake`.
  void begin(Availability before, const std::filesystem::path& directory, std::function<void()> wake);
  // Null unless an operator decides when the workload ends.
  [[nodiscard]] Operator* active_operator() const { return operator_.get(); }
  // Returns the new marks, and the changes of the members until end_workload().
  std::vector<Event> take_notes(Instant now);
  void end_workload() { has_workload_ended_ = true; }
  // Returns only one that is final, or that lasts beyond the workload.
  [[nodiscard]] std::optional<OwnFault> own_fault() const;
  // Waits for a command that still runs, and for an undo. Returns the notes of the faults that were healed meanwhile.
  std::vector<Event> finish();
  // After finish(): why the members' hosts could not be used.
  [[nodiscard]] const std::optional<Error>& failure() const { return record_.operated.failure; }
  // After the final checks: adds its goals and properties to `probes`, and returns its findings.
  std::vector<SystemEvent> conclude(const History& history, Instant now, ProbeRecord& probes);

 private:
  [[nodiscard]] bool expects_faults() const;
  void require_comparison_after_divergence();
  live::ClusterState with_failed_writes(live::ClusterState state, Instant now);
  void look_for_own_fault(const live::ClusterState& state, Instant now);

  const RunConfig& config_;
  live::RunningTarget* const running_;
  Progress& console_;
  std::filesystem::path directory_;
  DeploymentRecord record_;
  MemberChanges changes_;
  std::optional<OwnFault> own_fault_;
  bool notes_members_ = false, has_workload_ended_ = false;
  Instant next_look_{};
  std::optional<live::KeyPlan> key_plan_;
  SideKeys keys_;
  std::map<NodeName, std::string> broken_writes_;  // by node: the error of its last key that was written once
  std::unique_ptr<Operator> operator_;
};

}  // namespace faultline::runner
