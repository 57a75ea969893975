// The part of a run's configuration that concerns other people's clusters and hosts.
#pragma once

#include <faultline/live/remote.hpp>

#include "actions_file.hpp"
#include "adapters/run/extension.hpp"

namespace faultline::runner {

// What is done to a cluster that is already running.
struct DeploymentConfig {
  std::string command = {};  // for the shell; RunConfig::time_limit bounds it
  ActionsFile actions = {};
  std::optional<Duration> quiet_for = {};
  std::optional<std::size_t> expected_voters = {};  // at the end; without it, no fewer than at the start
  bool allows_quorum_loss = false;
  bool is_repair = false;  // the command may start while members are down or differ
  // Set if the faults of FaultConfig are injected in place, on the members' hosts. Its inventory may be empty.
  std::optional<live::remote::RemoteOptions> hosts = {};

  [[nodiscard]] bool runs_commands() const { return !command.empty() || !actions.actions.empty(); }
  [[nodiscard]] bool acts() const { return runs_commands() || hosts; }
};

// It does nothing in a run without a running cluster, remote hosts or marks.
struct DeploymentParts final : RunExtension {
  [[nodiscard]] Result<void> check(const RunConfig& config) const override;
  void add_parts(LiveRun& run, RunParts& parts) const override;
  void add_remarks(const LiveRun& run, RunRemarks& remarks) const override;
  void explain_idle_group(const RunConfig& config, TestGoal& goal) const override;
};

// Only a run on a running cluster or on remote hosts has it.
struct Deployment final : RunExtension {
  DeploymentConfig plan;
  std::optional<live::remote::RemoteOptions> remote;  // if Faultline starts the nodes on the hosts of an inventory
  bool is_dry_run = false;
};

// An empty one if the run has no such extension.
const DeploymentConfig& deployment_of(const RunConfig& config);
// Null unless Faultline starts the nodes on remote hosts.
const live::remote::RemoteOptions* remote_of(const RunConfig& config);

// Records the user's own faults, which are lines that are appended to that file while the run goes on.
std::unique_ptr<RunPart> read_marks(std::filesystem::path file);

}  // namespace faultline::runner
