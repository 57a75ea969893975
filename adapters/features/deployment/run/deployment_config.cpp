#include "deployment_config.hpp"

#include "deployment_run.hpp"
#include "faults/fault_rounds.hpp"

namespace faultline::runner {

Result<void> DeploymentParts::check(const RunConfig& config) const {
  return config.system.placement.is_supervised ? Result<void>() : check_faults_in_place(config);
}

void DeploymentParts::add_parts(LiveRun& run, RunParts& parts) const {
  parts.push_back(std::make_unique<DeploymentRun>(run));
  if (!run.config.faults.marks.empty()) parts.push_back(read_marks(run.config.faults.marks));
}

void DeploymentParts::add_remarks(const LiveRun& run, RunRemarks& remarks) const {
  const auto* const running = dynamic_cast<const live::RunningTarget*>(&run.target);
  if (running == nullptr || !deployment_of(run.config).acts()) return;
  if (const std::string lack = running->state().lacks.members; !lack.empty())
    remarks.quorum = "unknown, so the cluster may have had no voter to spare; " + lack;
}

void DeploymentParts::explain_idle_group(const RunConfig& config, TestGoal& goal) const {
  if (goal.name == "partition" && (deployment_of(config).hosts || remote_of(config) != nullptr))
    goal.reason = "it dropped no packet; if the peers use other addresses or ports, name those in the inventory";
  // No other clock can be stepped in place, and a system is free to ignore this one.
  if (goal.name == "clock" && deployment_of(config).hosts && !config.faults.schedule) {
    goal.reason = "no member read its wall clock while it was skewed";
    goal.need = TestGoal::Need::noted;
  }
}

const DeploymentConfig& deployment_of(const RunConfig& config) {
  static const DeploymentConfig nothing;
  const Deployment* const deployment = config.find<Deployment>();
  return deployment == nullptr ? nothing : deployment->plan;
}

const live::remote::RemoteOptions* remote_of(const RunConfig& config) {
  const Deployment* const deployment = config.find<Deployment>();
  return deployment != nullptr && deployment->remote ? &*deployment->remote : nullptr;
}

}  // namespace faultline::runner
