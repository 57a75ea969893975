// Agents: the node agents of one run, from the login to the end of the run. One owner.
#pragma once

#include "healing.hpp"

namespace faultline::live::remote {

class Agents {
 public:
  // The references outlive it.
  Agents(const RemoteOptions& options, const RemoteNodes& nodes) : options_(options), nodes_(nodes) {}

  // Logs in, and undoes what dead runs have left. It fails if a live run uses a node, or something remains.
  Result<void> connect();
  // Each agent is in the journal before it starts. The journal outlives end().
  Result<void> start(Leftovers& journal);
  // Has each agent undo its work. This and end() may follow a connect() or start() that has failed.
  Undone leave();
  // Fetches the logs into `logs`/<node>/, unless that is empty, and ends the agents. A node on which anything may remain
  // stays in the journal, so that a later run or `doctor --heal` goes there.
  Result<void> end(const Undone& undone, const std::filesystem::path& logs);

 private:
  struct Intent {
    Leftovers::Id id = 0;
    std::vector<NodeName> nodes;
  };

  [[nodiscard]] bool has_sidecars() const { return !options_.via.runtime.empty(); }
  Result<void> intend(const Json& connection, std::vector<NodeName> names);
  Result<void> fetch_logs(RemoteNode& node, const std::filesystem::path& logs) const;

  const RemoteOptions& options_;
  const RemoteNodes& nodes_;
  Leftovers* journal_ = nullptr;
  std::vector<Intent> intents_;
};

Result<void> check_nothing_remains(const RemoteNode& node, const Result<Swept>& undone);

}  // namespace faultline::live::remote
