// The node to which a worker sends its next operation. Pure.
//
// Stale reads and lost writes happen at a deposed leader, and show only if its successor takes writes meanwhile. So reads
// stay with the old leader for as long as it serves them, while some writers always remain free to find the new one.
#pragma once

#include <chrono>
#include <span>

#include <faultline/fault.hpp>

#include "protocol.hpp"

namespace faultline::systems {

// A worker stays with its own node as long as that claims to lead, even if another one has been elected. Without any claim
// it moves on to the next node after each refusal.
class Route {
 public:
  // REQUIRES: `home` is one of the nodes, which outlive it.
  Route(const std::vector<NodeName>& nodes, NodeName home) : nodes_(nodes), home_(home), guess_(std::move(home)) {}

  // `leaders`: the nodes that claim to lead, the latest claim first.
  [[nodiscard]] NodeName next(bool needs_leader, std::span<const NodeName> leaders) const;
  // `redirect`: the node that the answer names as a better one. It is asked until it cannot serve.
  void answered(const NodeName& node, bool needs_leader, const Answer& answer, const std::optional<NodeName>& redirect);

 private:
  const std::vector<NodeName>& nodes_;
  const NodeName home_;
  NodeName guess_;
  std::optional<NodeName> redirect_;
};

// One operation's way through the cluster.
struct Trip {
  NodeName asked, answered;          // they differ if the client was redirected
  std::optional<NodeName> redirect;  // the node that the answer names as a better one
};

// The separate routes of one worker's reads and writes.
class WorkerRoutes {
 public:
  // REQUIRES: as for Route.
  WorkerRoutes(const std::vector<NodeName>& nodes, const NodeName& home)
      : nodes_(nodes), home_(home), reads_(nodes, home), writes_(nodes, home) {}

  NodeName next_read(bool needs_leader, std::span<const NodeName> leaders);
  [[nodiscard]] NodeName next_write(bool needs_leader, std::span<const NodeName> leaders) const {
    return writes_.next(needs_leader, leaders);
  }
  // Returns the other node at which a write to `asked` will probably end up, or nothing if that is the worker's own.
  [[nodiscard]] std::optional<NodeName> visited_by_write(const NodeName& asked) const;
  // For a write that would follow a hint to a node where writes hang. Every other time it returns the worker's own node,
  // which may know a new leader by now.
  NodeName doubt_hint(const NodeName& hinted);
  // Returns each of the other nodes in turn. REQUIRES: there is one.
  NodeName other_than(const NodeName& node);

  void read_answered(const Trip& trip, bool needs_leader, const Answer& answer);
  void write_answered(const Trip& trip, bool needs_leader, const Answer& answer);

 private:
  const std::vector<NodeName>& nodes_;
  const NodeName home_;
  Route reads_, writes_;
  std::optional<NodeName> reader_;  // the leader that has served this worker's reads, until it fails to
  std::optional<NodeName> writer_;  // where the worker's own node last redirected a write
  bool is_turn_of_reader_ = false, is_turn_of_home_ = false;
  std::size_t detours_ = 0;
};

// Counts the writes that workers have in flight at other nodes than their own. Writes hang at a leader that is cut off,
// and without a limit every worker would soon wait there.
class VisitingWrites {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Ticket = std::shared_ptr<const Time>;  // The write counts until its ticket is destroyed.
  enum class Room : std::uint8_t { free, busy, stuck };

  explicit VisitingWrites(std::size_t workers) : limit_(std::max<std::size_t>(workers / 3, 1)) {}
  Room room_at(const NodeName& node, Time now);
  // Whether a write has waited there for longer than a healthy one does.
  bool hangs_at(const NodeName& node, Time now);
  Ticket enter(const NodeName& node, Time now);

 private:
  const std::size_t limit_;
  std::map<NodeName, std::vector<std::weak_ptr<const Time>>> in_flight_;  // the oldest first
};

// Infers the leader from who serves writes. Where most nodes do, they forward them, and that tells nothing.
class WriteServers {
 public:
  explicit WriteServers(std::size_t nodes) : nodes_(nodes) {}
  void answered(const Trip& trip, const Answer& answer);
  [[nodiscard]] std::optional<NodeName> leader() const;

 private:
  std::size_t nodes_;
  std::vector<NodeName> serving_;  // those that served their last write, the latest last
  bool have_all_served_ = false;   // at one time; a node that is later left to serve alone is then no leader
};

}  // namespace faultline::systems
