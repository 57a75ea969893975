// The part of the Confirmation that predicts the fields of each message from the earlier ones.
#include <faultline/rng.hpp>

#include <algorithm>
#include <utility>

#include "confirmation.hpp"

namespace faultline::wire {
namespace {

std::uint64_t hash_of_name(std::string_view name) {
  return std::hash<std::string_view>()(name.substr(0, name.find('?')));
}

bool is_paired_exactly(const raft_check::Sent& reply) {
  return reply.request && reply.pairing == raft_check::Sent::Pairing::exact;
}

const Value::Entry* flag_of(const RaftMessage& reply, const FoundFields& fields) {
  const Field own = reply.kind == RaftMessage::Kind::vote ? Field::granted : Field::success;
  for (const Field field : {own, Field::success, Field::outcome}) {
    if (fields.has(field)) return fields.find(field);
  }
  return nullptr;
}

}  // namespace

void Confirmation::read(const Sent& sent, std::string_view name, const FoundFields& fields) {
  using enum RaftMessage::Kind;
  const RaftMessage& message = sent.message;
  if (message.kind == other || sent.arrow->from == sent.arrow->to) return;
  if (message.is_reply) {
    if (message.kind != pre_vote && message.accepts) test_answer(sent, fields);
    if (message.kind == append) read_acknowledgement(sent, fields);
  } else if (!message.is_of_leader()) {
    read_vote(sent, name, fields);
  } else {
    test_election(sent);
    message.kind == append ? read_append(sent, fields) : test_sender(sent, name, fields);
    highest_ = std::max(highest_, sent.request->last.index);
    test_commit(sent, fields);
  }
}

void Confirmation::delivered(const Sent& sent) {
  const RaftMessage& message = sent.message;
  const NodeIndex from = sent.arrow->from, to = sent.arrow->to;
  if (!message.is_reply || from == to || !nodes_.contains(to)) return;
  Candidacy& candidacy = nodes_.at(to).latest;
  const std::optional<std::int64_t> term = sent.request ? sent.request->term : message.term;
  if (message.kind == RaftMessage::Kind::vote && term == candidacy.term)
    (message.accepts == true ? candidacy.granting : candidacy.refusing).insert(from);
  const auto link = links_.find({to, from});
  if (link == links_.end() || link->second.reply != sent.arrow) return;
  link->second.answer = message.accepts == true;
  candidacy.has_replicated = candidacy.has_replicated || link->second.term == candidacy.term;
}

// A small number may be a code. Larger ones, such as counters and times, are all alike.
Confirmation::Remainder Confirmation::remainder_of(const FoundFields& fields, const Value::Entry* flag) {
  constexpr std::int64_t largest_code = 8;
  Remainder remainder;
  for (const Member& member : fields.members) {
    const auto& [key, value] = *member.entry;
    if (member.entry == flag || member.is_id() || member.means(Field::is_transfer)) continue;
    const std::optional<std::int64_t> number = member.number();
    if (number && member.meanings == 0) {
      remainder.numbers += key.hash() * static_cast<std::uint64_t>(std::min(*number, largest_code));
    } else if (number ? member.means(Field::type) : value.is_string() || value == Value(true)) {
      remainder.words += mix64(key.hash() + value.hash());
    }
  }
  return remainder;
}

// A pre-vote that is read as a vote would seem to be granted twice in a term. So all requests for votes must be alike,
// and none may come before the pre-vote of its term.
void Confirmation::read_vote(const Sent& sent, std::string_view name, const FoundFields& fields) {
  constexpr std::size_t most_elections = 64;
  Node& node = nodes_[sent.arrow->from];
  const std::int64_t term = sent.request->term;
  if (sent.message.kind == RaftMessage::Kind::pre_vote) {
    if (term == node.latest.term && term > node.pre_vote_term) node.latest.is_ambiguous = true;
    node.pre_vote_term = std::max(node.pre_vote_term, term);
    return;
  }
  Remainder remainder = remainder_of(fields, nullptr);
  remainder.words += hash_of_name(name);
  if (first_votes_.try_emplace({sent.arrow->from, sent.arrow->to}, remainder).first->second != remainder)
    tally(Field::granted).refute();

  test_end_of_log(sent, fields);
  node.elections.try_emplace(term, false);
  if (node.elections.size() > most_elections) node.elections.erase(node.elections.begin());
  if (term > node.latest.term) {
    node.latest = {.term = term, .log_end = sent.message.last_index()};
  } else if (node.latest.has_replicated) {
    node.latest.is_ambiguous = true;
  }
}

// A follower that has acknowledged all that reached it, and has not led since, ends its log with that entry.
void Confirmation::test_end_of_log(const Sent& vote, const FoundFields& fields) {
  const NodeIndex from = vote.arrow->from;
  const raft_check::NodeKnowledge& node = known_.nodes[from];
  const raft_check::Consent& held = node.held;
  if (!vote.message.position || !known_.must_keep(from, held) || !known_.terms.contains(held.term)) return;
  const auto& followers = known_.terms.at(held.term).followers;
  const bool has_nothing_more = followers.contains(from) && followers.at(from).sent == held.entry.index &&
                                held.entry.term == held.term && node.led_term < held.term;
  if (!has_nothing_more || held.entry.index <= 0 || vote.request->term <= held.term) return;
  const LogPosition end = *vote.message.position;
  // What a node has lost in a restart says nothing about the fields.
  if (end != held.entry && vote.arrow->last_boot > held.reply->first_boot) return;
  if (std::exchange(nodes_[from].tested_vote, {held.entry, end}) == std::pair(held.entry, end)) return;
  tally(Field::last_index).add({Field::last_index, held.entry.index, end.index}, fields);
  tally(Field::last_term).add({Field::last_term, held.entry.term, end.term}, fields);
}

// A node that leads has been granted enough votes. If only the replies of one kind are enough, these are the grants.
void Confirmation::test_election(const Sent& request) {
  Node& node = nodes_[request.arrow->from];
  Candidacy& candidacy = node.latest;
  if (candidacy.term != request.request->term || std::exchange(candidacy.has_led, true)) return;
  node.elections[candidacy.term] = !candidacy.granting.empty();
  const std::size_t needed = known_.majority() - 1;
  const bool has_grants = candidacy.granting.size() >= needed, has_refusals = candidacy.refusing.size() >= needed;
  if (has_grants != has_refusals && !candidacy.is_ambiguous) tally(Field::granted).add(has_grants);
}

// Only its name says that such a request is a leader's. A follower may also send heartbeats, or ask for a snapshot.
void Confirmation::test_sender(const Sent& request, std::string_view name, const FoundFields& fields) {
  constexpr std::size_t most_types = 64;
  std::uint64_t type = hash_of_name(name);
  for (const std::string& word : fields.types) type = mix64(type + hash_of_name(word));
  if (senders_.size() == most_types && !senders_.contains(type)) return tally(Field::term).refute();
  Tally& own = senders_[type];
  const auto& elections = nodes_[request.arrow->from].elections;
  const auto election = elections.find(request.request->term);
  // A node that stood and got no vote may have lost, or may lead by a mistake.
  if (election == elections.end() || election->second) own.add(election != elections.end());
}

void Confirmation::read_append(const Sent& sent, const FoundFields& fields) {
  const raft_check::Request& request = *sent.request;
  const std::int64_t previous = request.position.value_or(LogPosition()).index;
  Link& link = links_[{sent.arrow->from, sent.arrow->to}];
  if (request.term > link.term) link = {.term = request.term};
  if (std::exchange(link.previous, previous) != previous || request.term < link.term) test_term(sent, fields);
  test_contents(sent);
  if (request.term < link.term) return;
  test_position(link, sent, fields);
  if (!request.has_entries()) return;
  test_entry_term(sent, fields);
  if (link.request && link.request->last.index == request.last.index) return;
  link.is_alone = !link.request || link.request->last.index == previous;
  link.request = sent.request;
  link.reply = nullptr;
  link.answer.reset();
}

// A leader has the term in which it last asked for votes.
void Confirmation::test_term(const Sent& append, const FoundFields& fields) {
  const Candidacy& candidacy = nodes_[append.arrow->from].latest;
  const std::int64_t term = append.request->term;
  if (candidacy.term <= 0 || candidacy.is_ambiguous) return;
  // A second leader of a term would make a field that never changes look better than the real term.
  if (term == candidacy.term && !known_.has_led(append.arrow->from, term)) return;
  Tally::Trial trial{Field::term, candidacy.term, term};
  // A leader that goes on in a later term by mistake still has entries of the term that it won.
  if (term > candidacy.term) trial.no_rival = Field::previous_term;
  tally(Field::term).add(trial, fields);
}

// A leader goes on after the entries that a follower has accepted. It does so too when it has to repeat that request,
// while its commit index moves on.
void Confirmation::test_position(Link& link, const Sent& append, const FoundFields& fields) {
  const LogPosition position = append.message.position.value_or(LogPosition());
  const bool has_entries = !append.message.entries.empty();
  if (link.answer && (has_entries || position.index == link.request->last.index)) {
    const LogPosition end = link.request->last;
    if (position.index == end.index) tally(Field::success).add(*link.answer);
    link.accepted.reset();
    if (*link.answer && end.index > 0) link.accepted = {end.term > 0 ? end.term : link.term, end.index};
    link.answer.reset();
    link.next_entry.reset();
    link.tested_commit.reset();
  }
  if (!link.accepted || !has_entries) return;
  const std::uint64_t first_entry = append.message.entries.front().digest;
  const bool has_gone_on = link.next_entry && (link.next_entry != first_entry || position.index > link.accepted->index);
  if (has_gone_on) return link.accepted.reset();
  link.next_entry = first_entry;
  if (std::exchange(link.tested_commit, append.request->commit) == append.request->commit) return;
  tally(Field::previous_index).add({Field::previous_index, link.accepted->index, position.index}, fields);
  if (position.index == link.accepted->index)
    tally(Field::previous_term).add({Field::previous_term, link.accepted->term, position.term}, fields);
}

// An entry beyond the log with which a leader was elected has that leader's term.
void Confirmation::test_entry_term(const Sent& append, const FoundFields& fields) {
  constexpr std::int64_t most_in_a_term = 32;
  Candidacy& candidacy = nodes_[append.arrow->from].latest;
  const raft_check::Request& request = *append.request;
  const std::optional<std::int64_t> term = append.message.entries.back().term;
  if (!term || request.term != candidacy.term || request.successor_term) return;
  if (request.last.index <= std::max(candidacy.log_end, highest_) || ++candidacy.new_entries > most_in_a_term) return;
  const Value& entry = fields.find(Field::entries)->second.as_list().back();
  tally(Field::entry_term).add({Field::entry_term, request.term, *term}, meanings_.fields_of_entry(entry));
}

// An entry may have a part that changes with its commit, or that each node fills in for itself.
void Confirmation::test_contents(const Sent& append) {
  std::int64_t index = append.message.position.value_or(LogPosition()).index;
  for (const RaftMessage::Entry& entry : append.message.entries) {
    const auto first = known_.entries.find({entry.term.value_or(0), ++index});
    if (first == known_.entries.end() || first->second.request == append.arrow) continue;
    const auto& [digest, contents, earlier] = first->second;
    const bool is_same_process = earlier->from == append.arrow->from && earlier->first_boot == append.arrow->last_boot;
    const std::size_t by_commit = index <= append.request->commit ? 1 : 0;
    contents_.at(is_same_process ? by_commit : 2).add(digest == entry.digest);
  }
}

// A commit index waits at what a majority has acknowledged, while the leader sends further entries. It may lag.
void Confirmation::test_commit(const Sent& request, const FoundFields& fields) {
  const raft_check::Request& own = *request.request;
  const auto term = known_.terms.find(own.term);
  if (term == known_.terms.end() || term->second.entitled <= 0 || own.successor_term) return;
  const bool is_idle = own.kind == RaftMessage::Kind::append && !own.has_entries();
  if (is_idle && own.last.index == highest_ && own.commit == highest_ + 1) return tally(Field::commit).refute();
  const std::int64_t acknowledged = term->second.entitled;
  const bool waits = own.commit == acknowledged && own.last.index > acknowledged;
  if (!waits && own.commit <= acknowledged) return;
  if (std::exchange(waits ? commit_hit_ : commit_miss_, own.commit) != own.commit)
    tally(Field::commit).add({Field::commit, acknowledged, own.commit}, fields);
}

// Replies that say yes must be alike, or else one of them may say no in a part that is not read.
void Confirmation::test_answer(const Sent& reply, const FoundFields& fields) {
  const RaftMessage& message = reply.message;
  const bool is_vote = message.kind == RaftMessage::Kind::vote;
  Answers& answers = is_vote ? votes_ : acknowledgements_;
  if (message.accepts == false) {
    answers.has_no = true;
    return;
  }
  // One type of reply may serve appends and heartbeats, or each may have its own.
  const RaftMessage::Kind kind = is_paired_exactly(reply) ? reply.request->kind : message.kind;
  const Remainder remainder = remainder_of(fields, flag_of(message, fields));
  const Remainder& first = answers.first_yes.try_emplace(kind, remainder).first->second;
  if (remainder.words != first.words) tally(is_vote ? Field::granted : Field::success).refute();
  answers.do_numbers_vary = answers.do_numbers_vary || remainder.numbers != first.numbers;
}

// A follower that accepts entries has the leader's term, and its log then matches up to the last of them.
void Confirmation::read_acknowledgement(const Sent& reply, const FoundFields& fields) {
  const RaftMessage& message = reply.message;
  const NodeIndex follower = reply.arrow->from;
  const bool is_exact = is_paired_exactly(reply), has_match = message.accepts == true && message.match;
  has_match_ = has_match_ || has_match;
  // Without its request, only this index says what the follower has. It cannot have more than it was sent.
  if (has_match && !is_exact && reply.request && known_.terms.contains(reply.request->term)) {
    const auto& followers = known_.terms.at(reply.request->term).followers;
    if (followers.contains(follower) && *message.match > std::max<std::int64_t>(followers.at(follower).sent, 0))
      tally(Field::match).add(false);
  }
  Link& link = links_[{reply.arrow->to, follower}];
  if (!link.request || link.reply) return;
  const std::int64_t end = link.request->last.index;
  const bool is_own_reply =
      is_exact ? reply.request->term == link.term && reply.request->has_entries() && reply.request->last.index == end
               : link.is_alone && link.request->is_delivered && message.term == link.term;
  if (!is_own_reply) return;
  link.reply = reply.arrow;
  if (message.accepts != true) return;
  // Some followers fill their term in only when they refuse.
  if (message.term > 0) reply_term_.add({Field::term, link.term, message.term.value_or(0)}, fields);
  // A follower may take fewer entries than it was sent.
  if (has_match && end > 0 && *message.match >= end)
    tally(Field::match).add({Field::match, end, *message.match}, fields);
}

}  // namespace faultline::wire
