// MajorityWatch: lifts all faults as soon as a member fails that the cluster relies on meanwhile.
//
// Ordinary healing waits for every host, and one that has just died takes many seconds to be given up. So each host has
// a thread here that talks to that host alone. Any thread may call the functions.
#pragma once

#include "machines.hpp"

namespace faultline::live::remote {

// Why the member is not running, by its agent's reply to `state`.
std::optional<std::string> trouble_in_state(const NodeName& member, const Json& state);

class MajorityWatch {
 public:
  // The nodes outlive it.
  explicit MajorityWatch(const RemoteNodes& nodes);

  // See MemberHosts.
  void rely_on(const std::vector<NodeName>& members);
  [[nodiscard]] std::optional<std::string> why_lifted() const;
  [[nodiscard]] bool awaits_reply() const;

 private:
  void look_at(RemoteNode& node);
  void note_reply(const NodeName& member, const Result<Json>& state);

  mutable std::mutex mutex_;               // guards the next three
  std::map<NodeName, Instant> last_seen_;  // of the members that it relies on
  std::optional<std::string> why_lifted_;
  std::optional<NodeName> silent_;  // the member whose missing reply has lifted the faults
  std::vector<std::jthread> threads_;
};

}  // namespace faultline::live::remote
