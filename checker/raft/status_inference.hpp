// StatusInference infers the role, the term and the commit index of nodes from their messages. Pure.
//
// A node that sends entries leads, one that asks for votes is a candidate, and one that sends or gets a higher term in
// any other way follows. It assumes that the nodes keep Raft's rules, so it may steer a test, but no finding rests on
// it.
#pragma once

#include <faultline/system_event.hpp>

#include <utility>

#include "knowledge.hpp"

namespace faultline::raft_check {

class StatusInference {
 public:
  // REQUIRES: `known` outlives it, and learns of each message first.
  explicit StatusInference(const Knowledge& known) : known_(known) {}

  void read(const Sent& sent, Instant now);
  void delivered(const Sent& sent, Instant now);
  void restart(NodeIndex node);

  // Returns nothing until some node has been seen to campaign or to lead.
  [[nodiscard]] std::optional<NodeStatus> status(NodeIndex node) const;
  // Returns a sample for each change of a role or a term since the last call.
  std::vector<SystemEvent> take_samples() { return std::exchange(samples_, {}); }

 private:
  struct Node {
    std::string_view role = "follower";
    std::int64_t term = 0, commit = 0, offered_commit = 0;
    bool is_term_presumed = false;  // It is from before a restart.
  };

  void change(NodeIndex node, std::string_view role, std::int64_t term, Instant now);

  const Knowledge& known_;
  std::map<NodeIndex, Node> nodes_;
  bool has_roles_ = false, has_commits_ = false;
  std::vector<SystemEvent> samples_;
};

}  // namespace faultline::raft_check
