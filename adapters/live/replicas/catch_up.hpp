// CatchUp: whether the followers of a healed cluster catch up with its leader, under any load or none. Pure; one thread.
//
// Each follower must reach the position that the leader had when it was first seen. The leader sets the goal, because
// without new writes a correct leader may itself stay behind an earlier one. Each must then have the leader's members,
// and its digest if both are at one position. A difference counts only if it lasts.
//
// A member change takes effect before it is committed. A follower may keep one of an earlier term at the end of its log
// until the leader replaces it, so other members count only under a leader that has committed something in its term.
#pragma once

#include <set>

#include "replicas.hpp"

namespace faultline::live {

class CatchUp {
 public:
  // `doubtful`: nodes that may have been removed, each with its progress_of() then. Such a node is compared only
  // if it has got further since, and is never blamed for staying behind.
  CatchUp(Duration recovery_limit, std::map<std::string, std::int64_t> doubtful, Instant now);

  // One answer of every node that runs. `idle`: the nodes that have committed nothing in their present role and term.
  void add(ReplicaComparison::Answers answers, Instant now, const std::set<std::string>& idle = {});
  // Whether more rounds are useless, although the recovery limit has not passed.
  [[nodiscard]] bool is_decided() const;
  // A `diverged` event, for when it is decided or the limit has passed.
  [[nodiscard]] std::optional<SystemEvent> failure() const;
  // Whether every node that is behind has answered so often without advancing that a lack of CPU time cannot explain it.
  [[nodiscard]] bool stands_still() const;
  // When the first leader was seen; no_time if none was.
  [[nodiscard]] Instant leader_seen() const { return leader_seen_; }
  [[nodiscard]] const std::vector<std::string>& caught_up() const { return caught_up_; }
  // Those and the leader, if every node has answered with its position.
  [[nodiscard]] std::vector<std::string> level_nodes() const;

 private:
  void compare(const std::string& node, const NodeStatus& status);
  [[nodiscard]] bool has_lasting_difference() const;
  [[nodiscard]] bool is_difference_allowed() const { return is_leader_idle_ && difference_ == "members"; }

  const Duration grace_;  // for an election, for a difference, and for a doubtful node
  const std::map<std::string, std::int64_t> doubtful_;
  const Instant began_;
  Instant now_, leader_seen_ = no_time, differs_since_ = no_time;
  std::optional<std::int64_t> goal_;
  std::optional<std::int64_t> first_progress_;  // of the leader; a node that has reached it knows of its own removal
  struct Standstill {
    std::int64_t position = 0;
    std::size_t answers = 0;
  };
  std::map<std::string, Standstill> standstills_;  // by node that is behind
  // The rest is of the last round.
  ReplicaComparison::Answers answers_;
  std::string leader_;
  std::vector<std::string> caught_up_, behind_;
  std::string differing_, difference_;  // the first follower that differs from the leader, and in what
  bool is_leader_idle_ = false;
  bool has_open_node_ = false;  // one that gave no answer, or a doubtful one that is behind
};

}  // namespace faultline::live
