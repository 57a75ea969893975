// Raft's invariants, as far as samples of the nodes' status can show them. Pure.
//
//   two leaders in a term           Election Safety (Raft §5.2)
//   term went back                  while a daemon ran
//   commit index went back          while a daemon ran; it is volatile, so it may fall across a restart
//   term went back after a restart  the current term is persistent (Raft, figure 2)
//
// A term in memory may be ahead of the one on disk. After a restart a node is therefore compared only with a *settled* term:
// one in which it led other nodes, or in which it followed a leader for a second. No term is settled on a disk that was made
// slow or faulty, and a node whose data was emptied starts anew.
#pragma once

#include <map>
#include <optional>

#include <faultline/system_event.hpp>

namespace faultline {

class RaftInvariants {
 public:
  static constexpr Duration time_to_settle = std::chrono::seconds(1);

  // The violations that this sample shows. REQUIRES: the samples of each node come in order of time.
  std::vector<SystemEvent> add(const SystemEvent& sample);

 private:
  struct Node {
    std::int64_t start = -1, wipes = 0;
    // The last samples of this start that have a term, and a commit index.
    std::optional<SystemEvent> with_term = {}, with_commit = {};
    Instant same_since = no_time;  // its role and term
    std::optional<SystemEvent> settled = {};
  };

  [[nodiscard]] bool is_settled(const Node& node, const SystemEvent& sample) const;

  std::map<std::string, Node> nodes_;
  std::map<std::int64_t, SystemEvent> leaders_;  // the first sample of each term's leader
};

// The violations in the status samples of a history, as events of the kind `invariant`.
std::vector<SystemEvent> broken_invariants(const History& history);

}  // namespace faultline
