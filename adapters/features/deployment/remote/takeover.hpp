// Takeover: the checks of a whole cluster around a run with `takes-over`.
//
// The nodes are tested on copies of their data and then rolled back. A member that is left out would keep the writes of
// the test, and its peers would come back with a log that is older than the one they acknowledged.
//
// Thread rules: one owner.
#pragma once

#include "machines.hpp"

namespace faultline::live::remote {

class Takeover {
 public:
  explicit Takeover(ServiceProbe probe) : probe_(std::move(probe)) {}

  // Refuses unless the nodes are all members of the running service, and notes which of them serve. `listed`: the number
  // of nodes in the inventory. REQUIRES: each node has its survey, and none was stopped.
  Result<void> check_before(const RemoteNodes& nodes, std::size_t listed);
  // Waits until each node that served before serves again.
  [[nodiscard]] Result<void> check_after(const RemoteNodes& nodes) const;

 private:
  [[nodiscard]] Result<void> check_members(const RemoteNodes& nodes, std::size_t listed) const;

  ServiceProbe probe_;
  // By node: the strongest check that it passed before the run.
  std::map<NodeName, std::function<Result<void>()>> checks_;
};

}  // namespace faultline::live::remote
