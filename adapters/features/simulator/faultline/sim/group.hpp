// Group: the System of Replicas, with their clients and the observer who holds them to their invariants. One for each run; one thread.
#pragma once

#include <set>

#include <faultline/sim/replica.hpp>

namespace faultline::sim {

class Group final : public WatchedSystem {
 public:
  using Make = std::function<std::unique_ptr<Replica>(Seat)>;
  using Look = std::function<std::optional<Violation>(const Group&)>;
  Group(const SimRun& run, Make make, Look look);

  // For invariants; no protocol may know this. Null: down.
  [[nodiscard]] const std::vector<const Replica*>& replicas() const { return replicas_; }

  Result<std::unique_ptr<Daemon>> boot(Surroundings& surroundings) override;
  std::unique_ptr<Client> client(Process process, ClientSurroundings& surroundings) override;
  void ended(NodeIndex node) override { replicas_[node] = nullptr; }
  std::optional<Violation> after_step(NodeIndex node) override;
  void attach(SimWorld& world) override { world_ = &world; }
  Liveness converge(SimWorld& world) override;
  void conclude(SimResult& result) const override;

 private:
  friend class Replica;

  const SimRun& run_;
  Make make_;
  Look look_;
  const SimWorld* world_ = nullptr;
  std::vector<const Replica*> replicas_;
  std::vector<std::uint64_t> journal_bytes_;  // by node: what it has synced
  std::uint64_t last_id_ = 0;                 // of requests and calls
  std::set<std::uint64_t> forwarded_;
  std::map<std::pair<std::string, std::string>, std::pair<NodeIndex, std::string>> claims_;
  std::optional<Violation> violation_;
  std::string wrong_subject_;
  std::vector<std::pair<std::string, TraceLine>> steps_;  // with their subjects
};

// Holds after every step. `broken` looks at all nodes (null: down), and says in a sentence what is wrong, or nothing.
template <class Node>
struct Invariant {
  std::string name;
  std::function<std::string(const std::vector<const Node*>&)> broken;
};

// For Target::system. Node is a Replica that is made of a Seat.
template <class Node>
auto group_of(std::vector<Invariant<Node>> invariants = {}) {
  const auto look = [invariants](const Group& group) -> std::optional<Violation> {
    for (const Invariant<Node>& invariant : invariants) {
      std::vector<const Node*> nodes;
      for (const Replica* replica : group.replicas()) nodes.push_back(static_cast<const Node*>(replica));
      if (std::string sentence = invariant.broken(nodes); !sentence.empty())
        return Violation{invariant.name, std::move(sentence)};
    }
    return std::nullopt;
  };
  return [look](const SimRun& run) {
    return std::make_unique<Group>(run, [](Seat seat) { return std::make_unique<Node>(seat); }, look);
  };
}

// For Target::draw: messages take 1 to 36 ms, so that operations overlap and faults fall between their steps. Without faults, wall clocks are
// within 50 ms of the truth at first; even with them, monotonic ones keep their rate within 5 %.
Result<void> wide_area(SimRun& run, Drawing& drawing);

}  // namespace faultline::sim
