// An actions file: shell commands that strike a running cluster. docs/deployments/running-cluster.md describes the format.
// Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

namespace faultline::runner {

struct ClusterAction {
  enum class On : std::uint8_t { any, leader, follower, cluster };

  std::string name, run, undo = {};
  On on = On::any;
  Duration lasts{};                           // from the end of `run` to `undo`
  Duration limit = std::chrono::minutes(10);  // for each of the two
};

struct ActionsFile {
  std::vector<ClusterAction> actions = {};
  std::map<std::string, std::string> parameters = {};  // variables of all its commands
  std::string healthy = {}, logs = {}, identify = {};

  // Stored consents and campaigns have a hash of the plan, so the wording that is hashed must never change.
  enum class Wording : std::uint8_t { hashed, shown };
  // All that may be executed, for the user's consent.
  [[nodiscard]] std::string plan(Wording wording = Wording::hashed) const;
};

// Keeps the `chosen` actions, or all if there is none. `given` has NAME=VALUE for parameters. `path` is for messages.
Result<ActionsFile> parse_actions_file(const std::string& path, const std::string& text,
                                       const std::vector<std::string>& chosen, const std::vector<std::string>& given);

}  // namespace faultline::runner
