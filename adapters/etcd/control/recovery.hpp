// etcd's part in a recovery with --force-new-cluster; see live::Procedures. Private to adapters/etcd.
//
// Such a recovery may lose writes that the surviving member did not know to be committed. So the clients are held, and
// the member catches up and is stopped cleanly. The history can then be checked as strictly as in any other run.
//
// The cluster calls it for one step at a time, from a thread in the client network.
#pragma once

#include <faultline/etcd/codec.hpp>

#include "administration.hpp"

namespace faultline::etcd {

class Recovery {
 public:
  Recovery(GatewayAt at, std::shared_ptr<Roster> roster) : at_(std::move(at)), roster_(std::move(roster)) {}

  Result<void> catch_up(const live::NodePlace& survivor, Duration limit);
  Result<void> check_alone(const live::NodePlace& survivor, Duration limit);
  // The first recovery that left another member in the configuration.
  [[nodiscard]] const std::optional<SystemEvent>& failure() const { return failure_; }

 private:
  [[nodiscard]] Result<std::vector<Member>> ask_for_others(const live::NodePlace& survivor, Duration limit) const;

  GatewayAt at_;
  std::shared_ptr<Roster> roster_;
  std::vector<Member> former_members_;
  std::optional<SystemEvent> failure_;
};

}  // namespace faultline::etcd
