// Graph: what has to come before what at one level, and an order that keeps to it while further arcs come and go.
//
// Nodes are the commits of transactions; for snapshot isolation also their beginnings; and for real time one *barrier* after each
// completion, so that n transactions need 3n arcs. Only arcs into a node are ever asked for. The first order puts everything as late as its
// completion allows; a new arc pulls what it needs forward (Marchetti-Spaccamela, Nanni and Rohnert, 1996).
#pragma once

#include <functional>

#include "index.hpp"

namespace faultline::txn {

// Counted in steps, so that the result does not depend on the machine; the caller may end it earlier.
class Budget {
 public:
  Budget(std::uint64_t steps, const std::function<bool()>& stop) : left_(steps), stop_(stop) {}
  void spend(std::uint64_t steps) {
    const std::uint64_t before = std::exchange(left_, left_ - std::min(steps, left_));
    if (before >> 18 != left_ >> 18 && stop_()) left_ = 0;
  }
  [[nodiscard]] bool is_spent() const { return left_ == 0; }
  [[nodiscard]] std::uint64_t left() const { return left_; }

 private:
  std::uint64_t left_;
  const std::function<bool()>& stop_;
};

struct Arc {
  Id from = none, to = none;  // nodes
  Dependency::Kind kind = Dependency::real_time;
  Id version = none;  // that was read, or that `from` wrote
  Id cause = none;    // of an added arc: what its owner knows it by
};
using Arcs = std::vector<Arc>;

// What a level comes to: cycles that refute it; else, unless the budget is spent, the graph's order.
using Cycles = std::vector<Cycle>;

class Graph {
 public:
  Graph(const Index& index, const Level& level, Budget& budget);

  [[nodiscard]] Id begin_of(Id txn) const { return txn + begins_; }
  [[nodiscard]] Id transaction_of(Id node) const {
    return node >= barriers_ ? none : node >= index_.size() ? node - begins_ : node;
  }
  [[nodiscard]] Id position(Id node) const { return positions_[node]; }
  [[nodiscard]] bool keeps(const Arc& arc) const { return positions_[arc.from] < positions_[arc.to]; }
  [[nodiscard]] std::span<const Id> order() const { return order_; }

  // Makes the first order. A short cycle if there is none.
  Arcs sort();
  // The cycle that it would close, with few arcs that are not certain; else it is added.
  Arcs add(const Arc& arc, bool is_certain = true);
  // Adds many arcs in linear time, by sorting again. After a cycle, the graph has no order any more.
  Arcs add_all(const Arcs& arcs);
  void remove(Id node, Id cause);
  // The nodes that were pulled forward since the last time.
  std::vector<Id> take_moved() { return std::exchange(moved_, {}); }

  // Between transactions, without barriers and beginnings. `known` fills in what the graph does not know of arcs of that kind.
  [[nodiscard]] Cycle dependencies(const Arcs& cycle,
                                   const std::function<void(const Arc&, Dependency&)>& known = {}) const;
  [[nodiscard]] LevelProof proof() const;

 private:
  struct Added {
    Arc arc;
    Id next;
    bool is_certain;
  };

  template <class Visit>
  void arcs_into(Id node, Visit visit) const;
  template <class Visit>
  void arcs_into_version(Id version, bool to_begin, bool to_commit, Visit visit) const;
  Id place(Id root, std::vector<Id>& stack);
  Arcs search(Id source, Id sink, Id least_position);
  Arcs short_cycle(Id member);

  const Index& index_;
  const Level& level_;
  Budget& budget_;
  const bool is_isolated_;  // snapshots, or one after the other
  const Id begins_;         // the first node that is a beginning; 0: they are the commits
  const Id barriers_;       // the first that is a barrier
  std::vector<Id> order_, positions_, moved_;
  std::vector<Id> first_added_;  // by node
  std::vector<Added> added_;
  std::vector<bool> is_reached_;  // by the last search:
  std::vector<Id> reached_;
};

}  // namespace faultline::txn
