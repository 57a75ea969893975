// SituationWatch counts the situations that the messages of one cluster meet, in bounded memory. Pure; one thread.
//
// A node handles a message some time after its delivery, in an order of its own, or never. So each node has two models.
// One takes the messages as they are delivered, and the other when the node shows that it has handled them. A situation
// counts only if both find it.
//
// A situation can still be counted wrongly if the node's state changed a moment before it handled the message, as when
// a leader has just stepped down. A caller that gives up without closing its connection, as in gRPC, counts as having
// received the reply. The replies to Ratis's snapshots are not read, so those snapshots are not counted.
#pragma once

#include <faultline/system_event.hpp>

#include "situations.hpp"

namespace faultline::raft_check {

struct HandledSnapshot {
  NodeIndex from = 0, to = 0;
  std::int64_t index = no_index;
  bool was_committed = false;  // Its receiver had committed later entries.
};

class SituationWatch {
 public:
  // The result is for delivered(). `boot` counts the sender's restarts. REQUIRES: the kind is not `other`.
  std::shared_ptr<const ModelMessage> read(const Sent& sent, const MessageHints& hints, std::size_t boot, Instant now);
  void delivered(const Sent& sent, Instant now, bool is_disk_failing);
  void restart(NodeIndex node, bool is_wiped);

  // A sample of the status probe, which alone shows that a node has compacted its log or silently stepped down.
  void see_status(NodeIndex node, const NodeStatus& status, Instant sampled);
  // A client has sent a write to the node, or has stopped waiting for it.
  void begin_write(NodeIndex node, Process client);
  void end_write(Process client);

  [[nodiscard]] RaftSituationCounts counts() const;
  [[nodiscard]] const RaftSituationTally& tally() const { return counts_; }
  // Those that were met since the last call.
  SituationSet take_recent() { return std::exchange(recent_, {}); }
  std::vector<HandledSnapshot> take_snapshots() { return std::exchange(snapshots_, {}); }

 private:
  // A message that was delivered, and that its receiver was not yet seen to handle.
  struct Arrival {
    std::shared_ptr<const ModelMessage> message;
    std::shared_ptr<const Request> request;
    Circumstances circumstances;
    SituationSet situations;
    std::uint64_t number = 0;  // among the node's arrivals
    Instant time = {};
  };
  // Situations that count if the next status shows no snapshot that the model has missed.
  struct Unconfirmed {
    SituationSet situations = {};
    std::int64_t snapshot = no_index;
    Instant time = {};
  };
  struct Node {
    NodeModel as_delivered, as_handled;
    std::deque<Arrival> requests;
    std::vector<Arrival> replies;
    std::uint64_t arrivals = 0;
    std::set<Process> clients;             // They have sent a write while it led.
    std::map<NodeIndex, Instant> sent_to;  // as a leader
    Instant leads_since = Instant::max();  // when it sent the first request of its term
    Instant sends_until = Instant::min();  // Its next request is due by then, if it still leads.
    std::optional<std::int64_t> shown_compaction;
    std::int64_t term_at_status = NodeModel::never, commit_at_status = no_index;
    Unconfirmed unconfirmed;
  };

  Node& node_at(NodeIndex node);
  ModelMessage model_of_request(const Sent& sent, const MessageHints& hints);
  ModelMessage model_of_reply(const Sent& sent, const MessageHints& hints);
  static void note_leader_request(Node& leader, NodeIndex follower, Instant now);
  void handle_replies(Node& node, const ModelMessage& next_sent);
  void handle_answered(Node& node, const Sent& sent, const ModelMessage& reply);
  void handle_all_requests(Node& node, const ModelMessage& next_sent);
  void handle(Node& node, const Arrival& request, const ModelMessage* reply);
  static void note_step_down(Node& node, const NodeStatus& status, Instant sampled);
  void forget_matches_of(NodeIndex follower);
  void count(const SituationSet& situations);

  std::deque<Node> nodes_;
  bool has_calls_ = false;  // The transport has named the request of some reply.
  RaftSituationTally counts_{};
  SituationSet recent_;
  std::vector<HandledSnapshot> snapshots_;  // the latest of each node, since the last call
};

}  // namespace faultline::raft_check
