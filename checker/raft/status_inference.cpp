#include "status_inference.hpp"

#include <algorithm>

#include "history/notes/faults/inferred_status.hpp"

namespace faultline::raft_check {

void StatusInference::read(const Sent& sent, Instant now) {
  using enum RaftMessage::Kind;
  const RaftMessage& message = sent.message;
  const NodeIndex node = sent.arrow->from;
  Node& sender = nodes_[node];
  const bool is_of_ended_process = !message.is_reply && sent.arrow->first_boot < sent.arrow->last_boot;
  if (message.kind == other || is_of_ended_process) return;
  has_roles_ = has_roles_ || !message.is_reply;
  has_commits_ = has_commits_ || message.commit;
  std::int64_t term = message.term.value_or(sender.term);
  // A pre-vote carries a term that no node has yet, and so may its grant.
  if (message.kind == pre_vote && message.accepts != false) {
    const bool is_outdated = term < sender.term || (term == sender.term && sender.role != "follower");
    if (!message.is_reply && !is_outdated) change(node, "pre-candidate", std::max(sender.term, term - 1), now);
    return;
  }
  if (message.accepts == true && sent.request) term = std::max(term, sent.request->term);
  if (std::exchange(sender.is_term_presumed, false)) change(node, sender.role, term, now);
  if (term < sender.term) return;
  const bool is_new_term = term > sender.term;
  if (message.is_of_leader()) {
    sender.commit = std::max(sender.commit, message.commit.value_or(0));
    change(node, "leader", term, now);
  } else if (!message.is_reply) {
    if (is_new_term || sender.role != "leader") change(node, "candidate", term, now);
  } else if (is_new_term) {
    change(node, "follower", term, now);
  }
  if (!message.is_reply || message.kind < append || message.kind == snapshot || message.accepts == false) return;
  const Consent& held = known_.nodes[node].held;
  sender.commit =
      std::max(sender.commit, held ? std::min(sender.offered_commit, held.entry.index) : sender.offered_commit);
}

// A deposed leader may say nothing for a long time. A request for a vote may be ignored, so only its answer counts.
void StatusInference::delivered(const Sent& sent, Instant now) {
  const RaftMessage& message = sent.message;
  Node& receiver = nodes_[sent.arrow->to];
  const std::int64_t term = message.term.value_or(receiver.term);
  const bool is_granted_pre_vote = message.kind == RaftMessage::Kind::pre_vote && message.accepts != false;
  if (message.kind == RaftMessage::Kind::other || term < receiver.term || is_granted_pre_vote) return;
  if (!message.is_of_leader() && !message.is_reply) return;
  receiver.offered_commit = message.commit.value_or(receiver.offered_commit);
  const bool has_lost_election = message.is_of_leader() && receiver.role != "leader";
  if (term > receiver.term || has_lost_election) change(sent.arrow->to, "follower", term, now);
}

void StatusInference::restart(NodeIndex node) { nodes_[node] = {.term = nodes_[node].term, .is_term_presumed = true}; }

void StatusInference::change(NodeIndex node, std::string_view role, std::int64_t term, Instant now) {
  constexpr std::size_t most_samples = 1000;
  Node& changed = nodes_[node];
  if (changed.role == role && changed.term == term) return;
  changed.role = role;
  changed.term = term;
  if (const auto inferred = status(node); inferred && samples_.size() < most_samples)
    samples_.push_back({.kind = SystemEvent::Kind::status,
                        .nodes = {known_.name(node)},
                        .time = now,
                        .what = inferred_status,
                        .status = *inferred,
                        .start = std::ssize(known_.nodes[node].endings)});
}

std::optional<NodeStatus> StatusInference::status(NodeIndex node) const {
  if (!has_roles_) return std::nullopt;
  const Node own = nodes_.contains(node) ? nodes_.at(node) : Node();
  NodeStatus status{.role = std::string(own.role), .term = own.term};
  // A leader announces a commit only with its next request.
  const bool knows_term = status.leads() && known_.terms.contains(own.term);
  if (has_commits_) status.commit = std::max(own.commit, knows_term ? known_.terms.at(own.term).entitled : 0);
  return status;
}

}  // namespace faultline::raft_check
