#include "rule_checker.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "picture.hpp"

namespace faultline::raft_check {
namespace {

// Arithmetic on larger numbers could overflow.
bool is_plausible(std::int64_t number) {
  constexpr std::int64_t largest = std::int64_t{1} << 60;
  return -largest < number && number < largest;
}

bool has_plausible_numbers(const RaftMessage& message) {
  return is_plausible(message.position.value_or(LogPosition()).index) && is_plausible(message.commit.value_or(0)) &&
         is_plausible(message.match.value_or(0));
}

}  // namespace

NodeIndex RuleChecker::node(const std::string& name) {
  const auto index =
      static_cast<NodeIndex>(std::ranges::find(known_.nodes, name, &NodeKnowledge::name) - known_.nodes.begin());
  if (index == known_.nodes.size())
    known_.nodes.push_back({.name = name, .endings = {RuleViolation::Interruption::restart}});
  return index;
}

void RuleChecker::find_request(Sent& sent) {
  const RaftMessage& message = sent.message;
  if (!message.is_reply) {
    LogPosition last = message.position.value_or(LogPosition{.index = no_index});
    if (!message.entries.empty()) last = {message.entries.back().term.value_or(0), message.last_index()};
    sent.request = std::make_shared<Request>(Request{.arrow = sent.arrow,
                                                     .kind = message.kind,
                                                     .term = message.term.value_or(0),
                                                     .position = message.position,
                                                     .last = last,
                                                     .commit = message.commit.value_or(no_index)});
    const std::int64_t heard = known_.nodes[sent.arrow->from].leader_term;
    if (heard > sent.request->term) sent.request->successor_term = heard;
    return note_limits_of(message);
  }
  // Some nodes call themselves like any peer. The rules already count a node's own vote and log.
  if (sent.arrow->from == sent.arrow->to) return sent.request.reset();
  if (!sent.request || !sent.request->is_delivered) known_.pair(sent);
  // A reply that only teaches an old leader the term fits no request either.
  const bool may_count = message.accepts == true && message.match.value_or(1) > 0 &&
                         (message.kind == RaftMessage::Kind::vote || message.kind == RaftMessage::Kind::append);
  if (!sent.request && may_count) note_unread("a reply names no request, and its term fits none");
}

void RuleChecker::note_limits_of(const RaftMessage& request) {
  std::int64_t index = request.position.value_or(LogPosition()).index;
  for (const RaftMessage::Entry& entry : request.entries) {
    ++index;
    const bool is_new_change = entry.changes_members && members_fixed_at_ && index > *members_fixed_at_;
    if (is_new_change && !first_voters_) note_member_change();
    if (entry.term) continue;
    for (const RaftRule rule : {RaftRule::append_matches, RaftRule::one_entry, RaftRule::commit_of_its_term})
      suspend(rule, "the entries show no term");
  }
}

Sent RuleChecker::read(Observation observation) {
  if (!has_plausible_numbers(observation.message)) {
    note_unread("a message has an index beyond 2^60");
    observation.message = {};
  }
  RaftMessage::Kind kind = observation.message.is_reply ? RaftMessage::Kind::other : observation.message.kind;
  if (kind == RaftMessage::Kind::append && observation.message.entries.empty()) kind = RaftMessage::Kind::heartbeat;
  const bool is_refusal = observation.message.is_reply && observation.message.accepts == false;
  auto arrow = std::make_shared<const Arrow>(Arrow{.serial = ++known_.serial,
                                                   .from = observation.from,
                                                   .to = observation.to,
                                                   .label = label_of(observation.message),
                                                   .is_of_leader = observation.message.is_of_leader(),
                                                   .first_boot = observation.first_boot,
                                                   .last_boot = boot_of(observation.from),
                                                   .request = kind,
                                                   .term = observation.message.term.value_or(0),
                                                   .is_refusal = is_refusal});
  Sent sent{std::move(observation.message), std::move(arrow), std::move(observation.answers)};
  if (sent.message.kind == RaftMessage::Kind::other) return sent;
  ++messages_;
  find_request(sent);
  if (!is_plausible(observation.hints.snapshot_index.value_or(0))) observation.hints.snapshot_index.reset();
  sent.model = situations_.read(sent, observation.hints, boot_of(observation.from), observation.time);
  if (!sent.request) return sent;
  const Request& request = *sent.request;
  if (request.term <= known_.forgotten_term)
    suspend_all(fmt::format("a message was more than {} terms old", Knowledge::most_terms));
  const std::vector<Offence> offences = offences_of(sent, known_, book_);
  // A picture shows a leader's log as this message has it, and any other as its node had acknowledged it.
  if (sent.message.is_of_leader()) known_.learn_sent(sent);
  for (const Offence& offence : offences) {
    Consequences::Suspect suspect{offence.rule, violation_of(offence, sent.arrow, known_), request.term,
                                  observation.to};
    const Observation::Quote quote = observation.quote ? observation.quote(offence.part) : Observation::Quote();
    suspect.violation.time = observation.time;
    suspect.violation.message = quote.text;
    suspect.violation.field = quote.field;
    if (offence.part == Part::commit)
      suspect.entry = {known_.terms[request.term].term_at(request.commit), request.commit};
    consequences_.add(std::move(suspect), offence.is_damage);
  }
  if (sent.message.is_of_leader()) {
    consequences_.see_leader(sent, known_);
  } else {
    known_.learn_sent(sent);
  }
  return sent;
}

void RuleChecker::delivered(const Sent& sent, Delivery delivery) {
  // The call that a reply names has ended with the process that made it.
  const bool ends_call = sent.message.is_reply && sent.request && sent.pairing == Sent::Pairing::exact;
  const bool has_caller_restarted = ends_call && sent.request->arrow->last_boot != boot_of(sent.arrow->to);
  if (!delivery.has_receiver_closed && !has_caller_restarted)
    situations_.delivered(sent, delivery.time, known_.nodes[sent.arrow->to].is_disk_failing);
  if (sent.request || sent.message.kind == RaftMessage::Kind::other) known_.learn_delivered(sent);
  if (sent.message.is_reply) consequences_.see_acknowledgement(known_);
}

// The write's entry is made after it began, so its commit takes acknowledgements of entries that are new since then.
void RuleChecker::acknowledge_write(std::uint64_t began, Instant time) {
  constexpr RaftRule rule = RaftRule::answer_after_commit;
  if (!known_.has_entries || !known_.has_acknowledgement || known_.majority() == 1) return;
  if (!book_.checks(rule) || has_majority_advanced(known_, began)) return;
  const auto newest = std::ranges::max_element(known_.nodes, {}, &NodeKnowledge::led_term);
  const auto leader = static_cast<NodeIndex>(newest - known_.nodes.begin());
  Offence offence{
      .rule = rule,
      .sentence = fmt::format("A write succeeded in term {}, although no majority had acknowledged any new entry "
                              "since it began.",
                              newest->led_term),
      .remark = "answers before the commit"};
  for (const auto& [index, follower] : known_.terms[newest->led_term].followers)
    offence.context.insert(offence.context.end(), {follower.request, follower.reply});
  const auto answer = std::make_shared<const Arrow>(Arrow{++known_.serial, leader, leader, "the write has succeeded"});
  RuleViolation violation = violation_of(offence, answer, known_);
  violation.time = time;
  violation.rows.back().to = "client";
  consequences_.add({.rule = rule, .violation = std::move(violation), .term = newest->led_term, .write_began = began},
                    /*is_damage=*/false);
}

void RuleChecker::restart(NodeIndex node, bool is_wiped) {
  NodeKnowledge& restarted = known_.nodes[node];
  restarted.endings.push_back(RuleViolation::Interruption::restart);
  restarted.was_wiped = restarted.was_wiped || is_wiped;
  set_disk_failing(node, restarted.is_disk_failing);
  situations_.restart(node, is_wiped);
}

void RuleChecker::lose_power(NodeIndex node) {
  RuleViolation::Interruption& ending = known_.nodes[node].endings.back();
  ending = std::max(ending, RuleViolation::Interruption::power_loss);
}

void RuleChecker::set_disk_failing(NodeIndex node, bool is_failing) {
  known_.nodes[node].is_disk_failing = is_failing;
  if (is_failing) known_.nodes[node].endings.back() = RuleViolation::Interruption::disk_error;
}

void RuleChecker::suspend_all(const std::string& reason) {
  for (const RaftRuleInfo& rule : raft_rules()) suspend(rule.rule, reason);
}

void RuleChecker::note_member_change() {
  for (const RaftRuleInfo& rule : raft_rules()) {
    if (rule.needs_fixed_members) suspend(rule.rule, "the members changed");
  }
}

void RuleChecker::note_known_member_change(std::size_t removed) {
  if (!first_voters_) first_voters_ = known_.voters.size();
  // A single voter needs no message to decide.
  if (*first_voters_ < removed + 2) return note_member_change();
  known_.lower_voters_to(*first_voters_ - removed);
  // A new member may get its first state in a way that no message shows.
  suspend(RaftRule::append_matches, "the members changed");
}

void RuleChecker::note_unread(const std::string& reason) {
  if (!problem_.empty()) return;
  problem_ = reason;
  for (const RaftRuleInfo& rule : raft_rules()) {
    if (rule.needs_all_messages) suspend(rule.rule, reason);
  }
}

MessageSummary RuleChecker::summary() const {
  MessageSummary summary{.messages = messages_, .problem = problem_, .situations = situations_.counts()};
  for (const auto& [rule, count] : book_.counts()) summary.checks.emplace(info_of(rule).id, count);
  for (const auto& [rule, reason] : book_.suspended()) summary.suspended.emplace(info_of(rule).id, reason);
  return summary;
}

}  // namespace faultline::raft_check
