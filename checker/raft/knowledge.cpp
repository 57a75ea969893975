#include "knowledge.hpp"

#include <algorithm>
#include <utility>

namespace faultline::raft_check {
namespace {

void raise_to(std::int64_t& bound, std::int64_t value) { bound = std::max(bound, value); }

}  // namespace

std::vector<LogPosition> outline_of(const RaftMessage& append) {
  std::vector<LogPosition> outline;
  if (append.kind != RaftMessage::Kind::append || !append.position) return outline;
  // Before the first entry there is none, whatever term a request gives it.
  if (append.position->term > 0 && append.position->index > 0) outline.push_back(*append.position);
  std::int64_t index = append.position->index;
  for (const RaftMessage::Entry& entry : append.entries) {
    const LogPosition next{entry.term.value_or(0), ++index};
    const std::size_t size = outline.size();
    if (size > 1 && outline[size - 1].term == next.term && outline[size - 2].term == next.term) outline.pop_back();
    if (next.term > 0) outline.push_back(next);
  }
  return outline;
}

std::int64_t TermKnowledge::term_at(std::int64_t index) const {
  for (const auto& [term, span] : log) {
    if (span.first <= index && index <= span.last) return term;
  }
  return 0;
}

bool TermKnowledge::lacks(LogPosition entry, std::int64_t own) const {
  return std::ranges::any_of(log, [&](const auto& shown) {
    const auto& [term, span] = shown;
    if (entry.term == 0) return term == own && span.first <= entry.index;
    return (term > entry.term && span.first <= entry.index) || (term < entry.term && span.last >= entry.index);
  });
}

std::int64_t TermKnowledge::acknowledged_by(std::size_t count) const {
  std::int64_t best = no_index;
  for (const auto& candidate : followers) {
    std::size_t having = 0;
    for (const auto& other : followers) having += other.second.match >= candidate.second.match ? 1 : 0;
    if (having >= count) raise_to(best, candidate.second.match);
  }
  return best;
}

bool Knowledge::has_led(NodeIndex node, std::int64_t term) const {
  const auto found = terms.find(term);
  return found != terms.end() && found->second.leadership && found->second.leadership->from == node;
}

bool Knowledge::must_keep(NodeIndex node, const Consent& held) const {
  return held && !nodes[node].was_wiped && nodes[node].leader_term <= held.term;
}

RuleViolation::Interruption Knowledge::between(const Arrow& earlier, const Arrow& later) const {
  auto worst = RuleViolation::Interruption::nothing;
  // A message may be read after its sender has restarted, and even after a message of the next process.
  const auto [first, last] = std::minmax(earlier.first_boot, later.first_boot);
  for (std::size_t boot = first; earlier.from == later.from && boot < last; ++boot)
    worst = std::max(worst, nodes[later.from].endings[boot]);
  return worst;
}

void Knowledge::pair(Sent& reply) const {
  const RaftMessage& message = reply.message;
  const auto term = message.term ? terms.find(*message.term) : terms.end();
  reply.request = nullptr;
  if (term == terms.end()) return;
  const NodeKnowledge& node = nodes[reply.arrow->from];
  const auto append = message.answered_index ? node.first_appends.find({term->first, *message.answered_index})
                                             : node.first_appends.end();
  if (append != node.first_appends.end() && append->second->arrow->from == reply.arrow->to) {
    reply.request = append->second;
    reply.pairing = Sent::Pairing::position;
    return;
  }
  // Many a Raft has one reply for all requests of a leader.
  const auto kind = std::min(message.kind, RaftMessage::Kind::append);
  const auto first = term->second.first_requests.find({reply.arrow->to, reply.arrow->from, kind});
  if (first != term->second.first_requests.end()) reply.request = first->second;
  reply.pairing = Sent::Pairing::term;
}

void Knowledge::learn_sent(const Sent& sent) {
  const RaftMessage& message = sent.message;
  NodeKnowledge& sender = nodes[sent.arrow->from];
  if (message.is_of_leader()) {
    learn_leader(sent);
  } else if (message.is_request(RaftMessage::Kind::vote)) {
    voters.insert({sent.arrow->from, sent.arrow->to});
    terms[sent.request->term].candidates.insert(sent.arrow->from);
    if (!has_leader) raise_to(initial, message.last_index());
    if (sender.candidacy && sender.candidacy->term >= sent.request->term) return;
    sender.candidacy = sent.request;
    // This election may have begun long before its first request was read.
    sender.late_vote = std::exchange(sender.unused_vote, {});
    sender.is_late_vote_real = true;
    sender.log_end = message.position.value_or(sender.log_end);
  } else if (message.is_reply && message.accepts == true && message.kind > RaftMessage::Kind::pre_vote) {
    learn_consent(sent);
  }
  forget_the_oldest();
}

void Knowledge::learn_leader(const Sent& sent) {
  const Request& request = *sent.request;
  TermKnowledge& term = terms[request.term];
  NodeKnowledge& leader = nodes[sent.arrow->from];
  if (!term.leadership) term.leadership = sent.arrow;
  if (request.term > leader.led_term && request.term >= leader.unused_vote.term) leader.unused_vote = {};
  has_leader = true;
  has_entries = has_entries || request.has_entries();
  raise_to(highest, std::max(request.last.index, request.commit));
  raise_to(committed, request.commit);
  // A single voter commits whatever it has.
  if (majority() == 1) raise_to(initial, highest);
  raise_to(leader.may_have_committed, request.commit);
  raise_to(leader.led_term, request.term);
  leader.commit = std::max(leader.commit, sent.message.commit);
  if (request.successor_term) return;
  leader.log_end = std::max(leader.log_end, request.last);

  LogPosition previous = request.position.value_or(LogPosition());
  for (const LogPosition shown : outline_of(sent.message)) {
    auto& span = term.log.try_emplace(shown.term, TermKnowledge::Span{shown.index, shown.index, sent.arrow, sent.arrow})
                     .first->second;
    if (shown.index < span.first) std::tie(span.first, span.of_first) = std::pair(shown.index, sent.arrow);
    if (shown.index > span.last) std::tie(span.last, span.of_last) = std::pair(shown.index, sent.arrow);
    if (previous.term < shown.term && terms.contains(shown.term)) terms.at(shown.term).predecessor = previous;
    if (term.log.size() > most_terms) term.log.erase(term.log.begin());
    previous = shown;
  }
}

void Knowledge::learn_consent(const Sent& reply) {
  const Request& request = *reply.request;
  NodeKnowledge& node = nodes[reply.arrow->from];
  TermKnowledge& term = terms[request.term];
  const bool is_vote = reply.message.kind == RaftMessage::Kind::vote;
  Consent consent{.term = request.term, .reply = reply.arrow};
  if (is_vote || reply.pairing != Sent::Pairing::term) consent.request = request.arrow;
  if (request.term >= node.newest.term) node.newest = consent;
  if (is_vote) {
    has_grant = true;
    term.votes.try_emplace(reply.arrow->from, consent);
  }
  if (reply.message.kind != RaftMessage::Kind::append) return;
  has_acknowledgement = true;

  // A follower may take fewer entries than it was sent.
  std::int64_t index = reply.message.match.value_or(no_index);
  if (reply.pairing == Sent::Pairing::exact) {
    if (!request.has_entries() && !node.checks_heartbeats) return;
    index = std::min(reply.message.match.value_or(request.last.index), request.last.index);
  }
  consent.entry = {term.term_at(index), index};
  if (consent.entry.term == 0 || std::pair(consent.term, index) < std::pair(node.held.term, node.held.entry.index))
    return;
  const bool has_outlasted_it = reply.pairing == Sent::Pairing::exact && request.arrow->serial > node.late_delivery;
  if (consent.entry != node.held.entry || has_outlasted_it) node.late_request = nullptr;
  node.held = consent;
  node.log_end = consent.entry;
  node.commit = std::min(node.may_have_committed, index);
}

void Knowledge::learn_delivered(const Sent& sent) {
  using enum RaftMessage::Kind;
  ++serial;
  const RaftMessage& message = sent.message;
  // A message that is not understood may carry a snapshot.
  if (message.kind == other) return raise_to(nodes[sent.arrow->to].may_have_installed, committed);
  if (!message.is_reply) return deliver_request(sent);
  // A reply that says neither yes nor no may count.
  if (message.accepts == false) return;
  if (message.kind == vote || message.kind == pre_vote) return deliver_vote(sent);
  if (message.kind == append || message.match) deliver_acknowledgement(sent);
}

void Knowledge::deliver_request(const Sent& sent) {
  Request& request = *sent.request;
  NodeKnowledge& node = nodes[sent.arrow->to];
  TermKnowledge& term = terms[request.term];
  if (std::exchange(request.is_delivered, true)) return;
  request.newest = node.newest;
  request.held = node.held;
  const auto kind = std::min(request.kind, RaftMessage::Kind::append);
  Request& first =
      *term.first_requests.try_emplace({sent.arrow->from, sent.arrow->to, kind}, sent.request).first->second;
  // A candidate that crashed before it stored its term may ask again in that term, with another log.
  if (kind == RaftMessage::Kind::vote) first.position = std::max(first.position, request.position);
  if (!sent.message.is_of_leader()) return;
  raise_to(node.leader_term, request.successor_term.value_or(request.term));
  raise_to(node.may_have_committed, request.commit);
  raise_to(term.followers[sent.arrow->to].sent, request.last.index);
  if (request.kind == RaftMessage::Kind::heartbeat) return;
  if (node.held && request.last.index < node.held.entry.index) {
    node.late_request = sent.request;
    node.late_delivery = serial;
  }
  if (request.kind == RaftMessage::Kind::snapshot) {
    raise_to(node.snapshot_term, request.term);
    raise_to(node.may_have_committed, highest);
    return;
  }
  const LogPosition key{request.term, request.position.value_or(LogPosition()).index};
  for (const LogPosition entry : outline_of(sent.message)) {
    if (entry.index > key.index) raise_to(node.offered[entry.term], entry.index);
  }
  while (node.offered.size() > most_terms)
    raise_to(node.may_have_installed, node.offered.extract(node.offered.begin()).mapped());
  if (key > node.forgotten_appends) node.first_appends.try_emplace(key, sent.request);
  if (node.first_appends.size() > most_appends)
    node.forgotten_appends = node.first_appends.extract(node.first_appends.begin()).key();
}

void Knowledge::deliver_vote(const Sent& reply) {
  const Consent grant{.term = reply.request->term, .request = reply.request->arrow, .reply = reply.arrow};
  const bool is_real = reply.message.kind == RaftMessage::Kind::vote;
  NodeKnowledge& candidate = nodes[reply.arrow->to];
  if (is_real) terms[grant.term].grants[reply.arrow->to].try_emplace(reply.arrow->from, grant);
  if (is_real) candidate.unused_vote = grant;
  if (is_real && candidate.candidacy && grant.term >= candidate.candidacy->term) return;
  if (!is_real && candidate.late_vote && candidate.is_late_vote_real) return;
  candidate.late_vote = grant;
  candidate.is_late_vote_real = is_real;
}

void Knowledge::deliver_acknowledgement(const Sent& reply) {
  const Request& request = *reply.request;
  TermKnowledge& term = terms[request.term];
  TermKnowledge::Follower& follower = term.followers[reply.arrow->from];
  const bool is_exact = reply.pairing == Sent::Pairing::exact;
  // What the follower has beyond this leader's requests need not match.
  std::int64_t index = std::min(reply.message.match.value_or(is_exact ? no_index : follower.sent), follower.sent);
  if (is_exact) raise_to(index, request.last.index);
  if (reply.message.match > std::max(follower.sent, follower.claimed)) {
    follower.claimed = reply.message.match.value_or(no_index);
    follower.claim = reply.arrow;
  }
  if (index <= follower.match) return;
  follower.match = index;
  follower.request = reply.pairing == Sent::Pairing::term ? nullptr : request.arrow;
  follower.reply = reply.arrow;
  nodes[reply.arrow->from].last_progress = serial;
  raise_to(nodes[reply.arrow->to].may_have_committed, index);
  count_acknowledgements(request.term, reply.arrow->to);
}

void Knowledge::lower_voters_to(std::size_t count) {
  fewest_voters = std::min(count, voter_count());
  for (const auto& [number, term] : terms) {
    if (term.leadership) count_acknowledgements(number, term.leadership->from);
  }
}

void Knowledge::count_acknowledgements(std::int64_t of_term, NodeIndex leader) {
  TermKnowledge& term = terms[of_term];
  const std::int64_t of_majority = term.acknowledged_by(majority() - 1), its_term = term.term_at(of_majority);
  raise_to(nodes[leader].counted, of_majority);
  if (its_term == of_term || its_term == 0) raise_to(term.entitled, of_majority);
  raise_to(committed, term.entitled);
  // Raft §5.4.2: an entry that every node has is committed, whatever its term.
  raise_to(committed, term.acknowledged_by(std::max<std::size_t>(voter_count(), 1) - 1));
}

void Knowledge::forget_the_oldest() {
  while (terms.size() > most_terms) raise_to(forgotten_term, terms.extract(terms.begin()).key());
  while (entries.size() > most_entries) entries.erase(entries.begin());
}

}  // namespace faultline::raft_check
