// DeploymentPort: what a campaign asks about runs that touch other machines. The feature `deployment` implements it.
#pragma once

#include "adapters/run/run_config.hpp"

namespace faultline::cli {

struct DeploymentPort {
  virtual ~DeploymentPort() = default;
  // What the run would do to a running cluster; empty if it only sends operations. It contacts nothing.
  [[nodiscard]] virtual std::string plan(const runner::RunConfig& config) const = 0;
  // The commands of its actions, in a wording that never changes.
  [[nodiscard]] virtual std::string hashed_actions(const runner::RunConfig& config) const = 0;
  // Logs in once to each host of these runs, and fails at the first refusal, or if a host lacks one of their faults.
  [[nodiscard]] virtual Result<void> try_logins(const std::vector<runner::RunConfig>& configs) const = 0;
};

}  // namespace faultline::cli
