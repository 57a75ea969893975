// DeploymentRun: the part of a live run that concerns a running cluster and the user's own faults. For any other run it
// does nothing. Main thread only.
#pragma once

#include "adapters/run/run_part.hpp"
#include "member_changes.hpp"
#include "operator.hpp"

namespace faultline::runner {

// From that time on, a node that does not serve may not be the cluster's fault.
struct OwnFault {
  std::string reason;
  Instant since;
  bool is_final = false;  // otherwise it is withdrawn when the node is reached again
};

class DeploymentRun final : public RunPart {
 public:
  explicit DeploymentRun(LiveRun& run);

  Result<void> prepare() override;
  Result<void> begin(RunLoop& loop) override;
  void enter(Phase phase) override { has_workload_ended_ = has_workload_ended_ || phase != Phase::main; }
  void see(const Event& event, Instant now) override;
  // Returns the new marks, and the changes of the members until the workload has ended.
  std::vector<Event> take_notes(Instant now) override;
  // An operator decides when the workload ends. After a finding it strikes no more.
  Stop should_stop(Stop so_far, Instant now) override;
  // Waits for a command that still runs, and for an undo. Returns the notes of the faults that were healed meanwhile.
  std::vector<Event> finish(RunResult& result) override;
  // Adds its goals and properties to the run's probes, and returns its findings.
  std::vector<Event> conclude(const RunResult& result, Instant now) override;

 private:
  [[nodiscard]] bool expects_faults() const;
  [[nodiscard]] bool compares_members() const;
  void announce() const;
  // Keeps other runs from striking the cluster until finish(). This comes before the first probe, since a run that watched
  // the strikes of another would blame the cluster for them.
  Result<void> claim();
  Result<void> plan_for_listed_members();
  std::vector<Event> look_at_cluster(Instant now);
  void require_comparison_after_divergence();
  live::ClusterState with_failed_writes(live::ClusterState state, Instant now);
  void look_for_own_fault(const live::ClusterState& state, Instant now);

  LiveRun& run_;
  const RunConfig& config_ = run_.config;
  Progress& console_ = run_.console;
  live::RunningTarget* const running_ = dynamic_cast<live::RunningTarget*>(&run_.target);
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
