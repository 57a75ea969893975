// SideKeys: the keys that a run keeps in a described cluster beside those of its workload, through the system's own client.
//
// plan() and remove_all() are for the run's thread, and open() for any.
#pragma once

#include "adapters/features/deployment/members/running_target.hpp"
#include "adapters/features/stores/clients/clients.hpp"

namespace faultline::systems {

class SideKeys {
 public:
  // `clients` outlives it. `leaders` returns the nodes whose clients reach the leader, and never waits.
  SideKeys(const Clients& clients, std::function<std::vector<NodeName>()> leaders)
      : clients_(clients), leaders_(std::move(leaders)) {}

  // The error says what the description lacks.
  Result<live::KeyPlan> plan();
  // The client turns to other nodes if its own refuses, since only the leader may serve. REQUIRES: plan() has succeeded.
  std::unique_ptr<live::KeyClient> open(const NodeName& node);
  // REQUIRES: no client is in use.
  Result<void> remove_all();

 private:
  class Client;

  const Clients& clients_;
  const std::function<std::vector<NodeName>()> leaders_;
  bool has_texts_ = false;  // the operations are `get` and `put`, and not `read` and `write`
  std::atomic<bool> is_refused_ = false;
  std::mutex mutex_;            // guards the next one
  std::set<std::string> keys_;  // those that may exist
};

}  // namespace faultline::systems
