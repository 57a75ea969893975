#include "situation_watch.hpp"

#include <algorithm>

namespace faultline::raft_check {
namespace {

bool names_its_request(const Sent& reply) { return reply.request && reply.pairing == Sent::Pairing::exact; }

// Whether a reply that names no request can only be meant for this one, or says all that its own reply would say.
bool also_answers(const ModelMessage& reply, const ModelMessage& request, bool is_only_request) {
  if (!reply.is_reply || reply.to != request.from || reply.kind != request.kind || reply.term != request.term)
    return false;
  if (reply.kind == RaftMessage::Kind::append && reply.accepts == true && reply.end != no_index)
    return request.end <= reply.end;
  if (reply.position && request.position) return reply.position->index == request.position->index;
  return is_only_request;
}

}  // namespace

SituationWatch::Node& SituationWatch::node_at(NodeIndex node) {
  if (node >= nodes_.size()) nodes_.resize(node + 1);
  return nodes_[node];
}

ModelMessage SituationWatch::model_of_request(const Sent& sent, const MessageHints& hints) {
  const RaftMessage& message = sent.message;
  ModelMessage request{.kind = message.kind,
                       .from = sent.arrow->from,
                       .to = sent.arrow->to,
                       .term = message.term.value_or(0),
                       .position = message.position,
                       .commit = message.commit,
                       .is_first_chunk = hints.is_first_chunk,
                       .is_last_chunk = hints.is_last_chunk};
  if (message.kind == RaftMessage::Kind::snapshot) {
    request.leader_log = node_at(request.from).as_handled.log;
    if (!request.position && hints.snapshot_index) request.position = {.index = *hints.snapshot_index};
    if (request.position && request.position->term == 0)
      request.position->term = request.leader_log.term_at(request.position->index);
  }
  if (!request.position) return request;
  request.end = request.position->index;
  for (const RaftMessage::Entry& entry : message.entries) {
    const std::int64_t index = ++request.end, term = entry.term.value_or(0);
    if (request.entries.empty() || request.entries.back().term != term) request.entries.push_back({index, index, term});
    request.entries.back().last = index;
    if (entry.changes_members) request.last_change = index;
  }
  if (hints.last_member_change)
    request.last_change = request.position->index + 1 + static_cast<std::int64_t>(*hints.last_member_change);
  return request;
}

ModelMessage SituationWatch::model_of_reply(const Sent& sent, const MessageHints& hints) {
  const RaftMessage& message = sent.message;
  ModelMessage reply{.kind = message.kind,
                     .is_reply = true,
                     .from = sent.arrow->from,
                     .to = sent.arrow->to,
                     .term = message.term.value_or(0),
                     .end = message.match.value_or(no_index),
                     .replier_term = message.term.value_or(0),
                     .accepts = hints.is_installed ? hints.is_installed : message.accepts};
  if (message.answered_index) reply.position = {.index = *message.answered_index};
  if (!names_its_request(sent)) return reply;
  const Request& request = *sent.request;
  reply.term = request.term;
  reply.position = request.position;
  if (request.position) reply.end = std::min(message.match.value_or(request.last.index), request.last.index);
  const std::deque<Arrival>& open = node_at(reply.from).requests;
  const auto chunk = std::ranges::find(open, sent.request, &Arrival::request);
  if (message.kind != RaftMessage::Kind::snapshot || chunk == open.end()) return reply;
  reply.end = chunk->message->end;
  // In the paper, the reply to a snapshot has only a term. Others say yes to each chunk.
  const bool may_be_installed = chunk->message->is_last_chunk && message.term == request.term;
  if (!hints.is_installed) reply.accepts = may_be_installed && message.accepts != false;
  return reply;
}

std::shared_ptr<const ModelMessage> SituationWatch::read(const Sent& sent, const MessageHints& hints, std::size_t boot,
                                                         Instant now) {
  const bool is_reply = sent.message.is_reply;
  // The transport reports a call that has failed, or the node calls itself.
  if ((!sent.message.term && !sent.message.accepts) || sent.arrow->from == sent.arrow->to) return nullptr;
  const auto message =
      std::make_shared<const ModelMessage>(is_reply ? model_of_reply(sent, hints) : model_of_request(sent, hints));
  // It says nothing about a later process of its sender.
  if (sent.arrow->first_boot != boot) return message;
  Node& node = node_at(message->from);
  handle_replies(node, *message);
  if (is_reply && names_its_request(sent)) {
    has_calls_ = true;
    handle_answered(node, sent, *message);
  } else if (is_reply) {
    handle_all_requests(node, *message);
  }
  const bool has_led_term = node.as_handled.role == NodeModel::Role::leader && node.as_handled.term == message->term;
  if (sent.message.is_of_leader() && !has_led_term) node.leads_since = now;
  node.as_handled.send(*message);
  // Without calls, a node may ignore a request. It may also have sent this one before it handled them.
  if (!is_reply && !has_calls_) handle_all_requests(node, *message);
  if (sent.message.is_of_leader()) note_leader_request(node, message->to, now);
  if (node.requests.empty()) {
    node.as_delivered = node.as_handled;
  } else {
    node.as_delivered.send(*message);
  }
  return message;
}

void SituationWatch::note_leader_request(Node& leader, NodeIndex follower, Instant now) {
  constexpr Duration shortest = std::chrono::milliseconds(150), longest = std::chrono::seconds(1);
  Instant& last = leader.sent_to.try_emplace(follower, now).first->second;
  const Duration pause = now - std::exchange(last, now);
  leader.sends_until = now + std::clamp(2 * pause, shortest, longest);
}

void SituationWatch::delivered(const Sent& sent, Instant now, bool is_disk_failing) {
  constexpr std::size_t most_open = 64;
  if (!sent.model) return;
  const ModelMessage& message = *sent.model;
  Node& node = node_at(message.to);
  // A request for its vote may have deposed it, although the reply has not been read.
  const bool is_challenged = std::ranges::any_of(node.requests, [&node](const Arrival& open) {
    return open.message->kind == RaftMessage::Kind::vote && open.message->term > node.as_delivered.term;
  });
  const Circumstances circumstances{.is_sending = now <= node.sends_until && !is_challenged,
                                    .has_waiting_client = !node.clients.empty()};
  Arrival arrival{.message = sent.model,
                  .request = sent.request,
                  .circumstances = circumstances,
                  .situations = situations_of(message, node.as_delivered, circumstances),
                  .number = ++node.arrivals,
                  .time = now};
  if (message.is_reply) {
    // Replies that arrive together may be handled in any order, so none counts as having come before another.
    arrival.situations &= situations_of(message, node.as_handled, circumstances);
    node.as_delivered.take_reply(message);
    if (node.replies.size() < most_open) node.replies.push_back(std::move(arrival));
    return;
  }
  // A correct node may exit at the error, and then no later message shows that it has handled the request.
  if (is_disk_failing && message.kind == RaftMessage::Kind::vote && message.term > node.as_delivered.term)
    count(SituationSet().set(RaftSituationId("vote-disk-fails").row));
  node.as_delivered.take_request(message, nullptr);
  node.requests.push_back(std::move(arrival));
  // The reply to the oldest will never be read, as when its caller has given up.
  while (node.requests.front().number + most_open < node.arrivals) {
    const ModelMessage& lost = *node.requests.front().message;
    if (lost.kind == RaftMessage::Kind::snapshot || lost.end > node.as_handled.log.last())
      node.as_handled.take_request(lost, nullptr);
    node.requests.pop_front();
  }
}

void SituationWatch::handle_replies(Node& node, const ModelMessage& next_sent) {
  const std::int64_t shown_term = next_sent.is_reply ? next_sent.replier_term : next_sent.term;
  for (const Arrival& reply : std::exchange(node.replies, {})) {
    // A node that continues in an older term has not seen the reply, or not yet.
    if (reply.message->replier_term > shown_term) continue;
    count(reply.situations);
    node.as_handled.take_reply(*reply.message);
  }
}

void SituationWatch::handle_answered(Node& node, const Sent& sent, const ModelMessage& reply) {
  const auto answered = std::ranges::find(node.requests, sent.request, &Arrival::request);
  if (answered == node.requests.end()) return;
  handle(node, *answered, &reply);
  node.requests.erase(answered);
}

void SituationWatch::handle_all_requests(Node& node, const ModelMessage& next_sent) {
  for (const Arrival& request : node.requests) {
    const bool is_answered = also_answers(next_sent, *request.message, node.requests.size() == 1);
    handle(node, request, is_answered ? &next_sent : nullptr);
  }
  node.requests.clear();
}

void SituationWatch::handle(Node& node, const Arrival& request, const ModelMessage* reply) {
  const ModelMessage& message = *request.message;
  NodeModel& model = node.as_handled;
  if (request.situations.any() && (reply == nullptr || model.predicts(message, *reply))) {
    const SituationSet met = request.situations & situations_of(message, model, request.circumstances);
    // A node takes a snapshot by itself only when it has committed more entries.
    const bool is_status_current = node.commit_at_status >= model.commit_at_most;
    const SituationSet doubtful =
        is_status_current ? SituationSet() : met & situations_to_confirm_by_status(message, model);
    count(met & ~doubtful);
    if (doubtful.any()) node.unconfirmed = {node.unconfirmed.situations | doubtful, message.end, request.time};
  }
  if (message.kind == RaftMessage::Kind::snapshot && message.position && model.completes_snapshot(message)) {
    std::erase_if(snapshots_, [&message](const HandledSnapshot& one) { return one.to == message.to; });
    snapshots_.push_back({message.from, message.to, message.end, message.end < model.commit});
  }
  model.take_request(message, reply);
}

void SituationWatch::restart(NodeIndex node, bool is_wiped) {
  Node& restarted = node_at(node);
  NodeModel model = restarted.as_handled;
  // The last process may or may not have stored what it did not answer.
  if (!restarted.requests.empty()) {
    const NodeModel& ahead = restarted.as_delivered;
    if (ahead.truncated_in != model.truncated_in || ahead.snapshot != model.snapshot)
      model.log.truncate_from(model.commit + 1);
    if (ahead.log.known_end() != model.log.known_end()) model.log.set_end_known(false);
    model.commit_at_most = std::max(model.commit_at_most, ahead.commit_at_most);
    model.snapshot_at_most = std::max(model.snapshot_at_most, ahead.snapshot_at_most);
  }
  model.restart();
  const std::optional<std::int64_t> shown_compaction = restarted.shown_compaction;
  restarted = {};
  if (is_wiped) return forget_matches_of(node);
  restarted.as_delivered = restarted.as_handled = model;
  restarted.shown_compaction = shown_compaction;
}

// The node has become another member, of which a leader knows nothing.
void SituationWatch::forget_matches_of(NodeIndex follower) {
  for (Node& leader : nodes_) {
    leader.as_delivered.match.erase(follower);
    leader.as_handled.match.erase(follower);
  }
}

// A leader that hears from no majority steps down without a message.
void SituationWatch::note_step_down(Node& node, const NodeStatus& status, Instant sampled) {
  // The answer to the probe may have been computed just before the node won.
  constexpr Duration age_of_answer = std::chrono::milliseconds(100);
  if (status.role.empty() || status.leads() || sampled - age_of_answer < node.leads_since) return;
  for (NodeModel* model : {&node.as_delivered, &node.as_handled}) {
    if (model->role == NodeModel::Role::leader && status.term >= model->term) model->role = NodeModel::Role::follower;
  }
}

void SituationWatch::see_status(NodeIndex node, const NodeStatus& status, Instant sampled) {
  Node& shown = node_at(node);
  note_step_down(shown, status, sampled);
  const std::int64_t last = shown.as_delivered.log.last();
  const std::int64_t term = status.term.value_or(shown.as_handled.term);
  const std::int64_t earlier_term = std::exchange(shown.term_at_status, term);
  // Some heartbeats raise a commit index that they do not show.
  const std::int64_t commit = std::min(status.commit.value_or(no_index), last);
  for (NodeModel* model : {&shown.as_delivered, &shown.as_handled})
    model->commit_at_most = std::max(model->commit_at_most, commit);
  if (!status.snapshot || *status.snapshot > std::max<std::int64_t>(last, 0)) return;
  const std::int64_t index = *status.snapshot;
  const std::optional<std::int64_t> before = std::exchange(shown.shown_compaction, index);
  shown.commit_at_status = status.applied.value_or(commit);
  if (sampled > shown.unconfirmed.time) {
    const Unconfirmed unconfirmed = std::exchange(shown.unconfirmed, {});
    if (index == before || index == unconfirmed.snapshot) count(unconfirmed.situations);
  }
  const bool is_own = before && index > std::max(*before, shown.as_delivered.compacted);
  for (NodeModel* model : {&shown.as_delivered, &shown.as_handled}) {
    if (index <= 0) model->snapshot_at_most = std::max<std::int64_t>(model->snapshot, 0);
    // The node may not yet have answered the snapshot that its status shows.
    if (index > 0 && (is_own || !before)) model->note_compaction(index);
    if (is_own && earlier_term == term) model->compacted_in = term;
  }
}

void SituationWatch::begin_write(NodeIndex node, Process client) {
  Node& asked = node_at(node);
  if (asked.as_delivered.role == NodeModel::Role::leader) asked.clients.insert(client);
}

void SituationWatch::end_write(Process client) {
  for (Node& node : nodes_) node.clients.erase(client);
}

void SituationWatch::count(const SituationSet& situations) {
  if (situations.none()) return;
  recent_ |= situations;
  for (std::size_t row = 0; row < situations.size(); ++row) counts_.at(row) += situations[row] ? 1 : 0;
}

RaftSituationCounts SituationWatch::counts() const {
  RaftSituationCounts met;
  for (std::size_t row = 0; row < counts_.size(); ++row) {
    if (counts_.at(row) > 0) met.emplace(raft_situations.at(row).id, counts_.at(row));
  }
  return met;
}

}  // namespace faultline::raft_check
