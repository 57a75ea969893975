// FeatureHooks: how a feature turns its options into its part of a run. The core calls the hooks of all features, in the
// order of main()'s list, and each returns at once from a run that does not concern it. Main thread only.
#pragma once

#include "adapters/cli/commands.hpp"
#include "adapters/cli/targets/described.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// What configure_run() is working on.
struct RunRequest {
  Settings settings;
  const Schedule* schedule;  // null: the faults are drawn
  Console& console;
  bool names_faults = false;                                           // The user has given --nemesis.
  std::vector<std::shared_ptr<runner::RunExtension>> extensions = {};  // for the configuration, once there is one
};

// The functions stand in the order in which configure_run() calls them. Their errors are those of the command.
struct FeatureHooks {
  virtual ~FeatureHooks() = default;
  // No description has been read yet.
  virtual Result<void> settle_options(RunRequest& /*request*/) const { return {}; }
  // Finds the nodes of a description that has no command to start them.
  virtual Result<void> place_nodes(const Settings& /*settings*/, Described& /*described*/) const { return {}; }
  // The settings have the defaults of the description. That is null for a built-in target.
  virtual Result<void> settle_target(Settings& /*settings*/, const Described* /*described*/) const { return {}; }
  // Adds what needs no file. This alone is also called for a recorded run.
  virtual void read_options(const Settings& /*settings*/, runner::RunConfig& /*config*/) const {}
  // The configuration has its system and its workload.
  virtual Result<void> configure(RunRequest& /*request*/, runner::RunConfig& /*config*/) const { return {}; }
  virtual Result<void> choose_faults(RunRequest& /*request*/, runner::RunConfig& /*config*/) const { return {}; }
  // The configuration is complete. The settings become its run.toml afterwards.
  virtual Result<void> finish(RunRequest& /*request*/, runner::RunConfig& /*config*/) const { return {}; }

  // Returns the user's schedule with what it has left open, if anything. The run is then configured again.
  [[nodiscard]] virtual std::optional<Schedule> complete_schedule(const runner::RunConfig& /*config*/) const {
    return std::nullopt;
  }
  // Asks for the user's consent, which an error withholds. It returns false if the command has nothing more to do.
  virtual Result<bool> confirm(const runner::RunConfig& /*config*/, bool /*says_yes*/, Console& /*console*/) const {
    return true;
  }
};

}  // namespace faultline::cli
