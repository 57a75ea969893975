// FaultHandler: one fault on a live cluster, from the question whether it can be done until it is healed.
//
// Every kind of action has its Handler in faults/; one that is missing does not compile. A handler is owned by the cluster's list of
// active faults: it is in that list while apply() runs, and no longer when heal() does. Private to adapters/live/cluster.
#pragma once

#include <algorithm>

#include "cluster.hpp"
#include "nemesis/action.hpp"
#include "nemesis/skipped.hpp"

namespace faultline::live {

// What a fault puts on the network and on the clocks of its nodes; the cluster adds up those of all that are in force.
struct Burden {
  Grudge grudge;
  ClientCuts clients;
  Traffic traffic;
  std::optional<ClockChange> clock;
};

class FaultHandler {
 public:
  FaultHandler(Cluster& cluster, Fault fault) : cluster_(cluster), fault_(std::move(fault)) {}
  virtual ~FaultHandler() { let_nodes_start(); }

  // Whether this cluster can take it. Called without the lock, also before the cluster is set up.
  [[nodiscard]] virtual Result<void> check() const { return {}; }
  // What was done. After an error the fault stays in force if it has taken a node.
  virtual Result<Value> apply() = 0;
  Result<Value> end() {
    let_nodes_start();
    return heal();
  }
  // Whether only its own heal() ends it. For other faults, heal_all() resets the network, clocks, daemons and members.
  [[nodiscard]] virtual bool needs_healing() const { return true; }
  // Whether it changes the members or restarts them in turn. Such faults are applied and healed one at a time.
  [[nodiscard]] virtual bool is_procedure() const { return false; }
  // The cluster is torn down: lets go of what could keep a daemon from ending.
  virtual void release() {}
  virtual void daemon_started(std::size_t /*node*/) {}

  // Until apply() has returned, it cannot be healed.
  bool is_applied = false;

  [[nodiscard]] const Fault& fault() const { return fault_; }
  [[nodiscard]] const Burden& burden() const { return burden_; }
  [[nodiscard]] bool holds_any() const { return !taken_.empty(); }
  [[nodiscard]] bool holds(std::size_t at) const { return std::find(taken_.begin(), taken_.end(), at) != taken_.end(); }

 protected:
  virtual Result<Value> heal() = 0;

  // Nothing starts the node until this fault ends, or calls let_nodes_start().
  void keep_down(std::size_t at) {
    node(at).kept_down_by.insert(this);
    kept_down_.push_back(at);
  }
  void let_nodes_start() {
    for (const std::size_t at : std::exchange(kept_down_, {})) node(at).kept_down_by.erase(this);
  }
  // The fault holds the node, and keeps it down.
  void take_down(std::size_t at) {
    taken_.push_back(at);
    keep_down(at);
  }

  // The nodes that the fault names.
  [[nodiscard]] Indices aimed_at() const {
    Indices all;
    for (const NodeName& named : fault_.nodes) all.push_back(cluster_.index_of(named));
    return all;
  }
  [[nodiscard]] ClusterNode& node(std::size_t at) const { return cluster_.nodes[at]; }
  [[nodiscard]] const NodeName& name(std::size_t at) const { return cluster_.places[at].name; }
  [[nodiscard]] Result<void> machines_can(Ability ability) const {
    return cluster_.machines->can(ability, fault_.kind);
  }

  void skip(std::size_t at, const std::string& why) { skipped_[name(at)] = why; }
  // If not, it is skipped.
  bool is_running_member(std::size_t at) {
    const bool is_member = node(at).standing == Standing::member;
    if (is_member && node(at).state() == State::running) return true;
    skip(at, is_member ? node(at).why_idle() : "is not a member now");
    return false;
  }
  // The outcome of apply(): the fields and who was skipped; an error if that was everybody.
  [[nodiscard]] Result<Value> applied(bool hit_any, Fields fields) const {
    if (!hit_any)
      return Error::environment("no node could take the fault '" + fault_.kind + "': " + in_words(to_value(skipped_)));
    if (!skipped_.empty()) fields["skipped"] = to_value(skipped_);
    return to_value(fields);
  }

  Cluster& cluster_;
  const Fault fault_;
  Indices taken_;
  Burden burden_;

 private:
  Fields skipped_;
  Indices kept_down_;
};

// Made of a Cluster&, the Fault, and its Action.
template <class Action>
class Handler;

}  // namespace faultline::live
