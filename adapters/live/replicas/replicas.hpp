// ReplicaComparison: whether the replicas of a healed cluster agree once its clients have stopped. Pure; one thread.
//
// A node's position is its applied index, or else its commit index. Every node must reach the highest position that any had
// when it was first asked, and nodes at the same position must have the same digest. A digest may be read a moment before or
// after its position, so a difference counts only if it lasts.
#pragma once

#include <map>
#include <optional>

#include <faultline/result.hpp>
#include <faultline/system_event.hpp>

namespace faultline::live {

std::optional<std::int64_t> position_of(const NodeStatus& status);
// The commit index if the status has one, else the position. It rises even if an entry changes no data.
inline std::optional<std::int64_t> progress_of(const NodeStatus& status) {
  return status.commit ? status.commit : position_of(status);
}

class ReplicaComparison {
 public:
  using Answers = std::map<std::string, Result<NodeStatus>>;  // by node

  // One answer of every node that is compared.
  void add(Answers answers, Instant now);
  // Whether more rounds would change nothing.
  [[nodiscard]] bool is_decided() const;
  // `diverged`; `inconclusive` if a node gave no status; nothing if they agree. For when it is decided, or the time is over.
  [[nodiscard]] std::optional<SystemEvent> failure() const;
  // All nodes if they have one digest, and otherwise none.
  [[nodiscard]] std::vector<std::string> agreeing() const;
  [[nodiscard]] std::vector<std::string> caught_up() const;

 private:
  [[nodiscard]] std::vector<std::string> differing() const;
  [[nodiscard]] std::vector<std::string> behind() const;

  Answers answers_;  // the last of each node; an error only if it has never answered
  std::int64_t goal_ = 0;
  Instant began_ = no_time, now_ = no_time, differs_since_ = no_time;
  std::size_t differing_rounds_ = 0;
};

// Names the node whose `field` differs from that of two or more others, if all of those agree.
SystemEvent with_outlier(SystemEvent divergence, const ReplicaComparison::Answers& answers,
                         std::string NodeStatus::* field);

}  // namespace faultline::live
