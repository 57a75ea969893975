// The checks that doctor makes of [node] status. Each REQUIRES a thread in the client network of a started target.
#pragma once

#include <faultline/systems/target.hpp>

namespace faultline::systems {

// A target that reads the status of its nodes on request. Doctor has no supervisor to sample it.
struct HasStatus {
  virtual ~HasStatus() = default;
  // False without a status, and for one in logs that are not on this machine.
  [[nodiscard]] virtual bool can_read_status() const = 0;
  // The node's answer to the probe, or the matching lines that it has logged since the last call.
  virtual Result<std::vector<NodeStatus>> read_status(const NodeName& node) = 0;
};

class Clients;

class StatusExamination {
 public:
  explicit StatusExamination(live::Target& target);

  // Waits until the described role and term have appeared. Returns nothing for a system without a status.
  std::optional<Finding> check_fields(Duration limit);
  // Waits until a node claims to lead. REQUIRES: the description has a status.
  Finding check_leader(Duration limit);
  // Restarts a node, and compares its first term with the one before. Returns nothing if no node shows a term.
  std::optional<Finding> check_term_after_restart();

 private:
  void sample();
  bool await(Duration limit, const std::function<bool()>& is_done);
  [[nodiscard]] std::vector<std::string> missing_fields() const;
  [[nodiscard]] std::optional<NodeName> latest_leader() const;
  Result<std::optional<std::int64_t>> first_term_after_restart(const NodeName& node);

  live::Target& target_;
  HasStatus& source_;
  const Clients& clients_;
  std::map<NodeName, NodeStatus> latest_;  // the last role and the last term that each node has shown
  std::string last_error_;
};

}  // namespace faultline::systems
