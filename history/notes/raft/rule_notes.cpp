#include "rule_notes.hpp"

#include <algorithm>
#include <array>

#include "history/notes/stored/notes.hpp"
#include "history/notes/stored_fields.hpp"
#include "raft_rules.hpp"

namespace faultline {

using namespace stored_fields;

namespace {

constexpr std::array interruption_words{"nothing", "restart", "power-loss", "disk-error"};
constexpr std::array request_words{"other", "pre-vote", "vote", "append", "heartbeat", "snapshot"};

// Sums of a few numbers must not overflow.
constexpr ReadLimits limits_of_note{.most_items = 32, .largest = std::int64_t{1} << 60};

Event rule_note(std::string_view name, Value fields) {
  return {.type = EventType::info, .process = nemesis_process, .f = std::string(name), .value = std::move(fields)};
}

}  // namespace

void list_fields(auto& io, RuleViolation::Row& row) {
  io("from", row.from);
  io("to", row.to);
  io("label", row.label);
  io("remark", row.remark);
  io("of_leader", row.is_of_leader);
  io("wrong", row.is_wrong);
  io("request", as_word(row.request, request_words));
  io("term", row.term);
}

void list_fields(auto& io, RuleViolation::Log& log) {
  io("node", log.node);
  io("remark", log.remark);
  io("terms", log.terms);
  io("commit", log.commit);
}

void list_fields(auto& io, RuleViolation& violation) {
  io("rule", violation.rule);
  io("interruption", as_word(violation.interruption, interruption_words));
  io("circumstance", violation.circumstance);
  io("node", violation.node);
  io("time", violation.time);
  io("sentence", violation.sentence);
  io("rows", violation.rows);
  io("logs", violation.logs);
  io("first_index", violation.first_index);
  io("marked", violation.marked);
  io("message", violation.message);
  io("field", violation.field);
  io("followed", violation.followed);
  io("damage", violation.did_damage);
  io("guess", violation.is_guess);
}

void list_fields(auto& io, MessageSummary& summary) {
  io("format", summary.format);
  io("messages", summary.messages);
  io("problem", summary.problem);
  io("confirmation", summary.confirmation);
  io("checks", summary.checks);
  io("suspended", summary.suspended);
  io("situations", summary.situations);
  io("situations_by_episode", summary.situations_by_episode);
}

void list_fields(auto& io, SentSnapshot& snapshot) {
  io("from", snapshot.from);
  io("to", snapshot.to);
  io("index", snapshot.index);
  io("committed", snapshot.was_committed);
}

void MessageSummary::add(const MessageSummary& other) {
  messages += other.messages;
  if (format.empty()) format = other.format;
  if (problem.empty()) problem = other.problem;
  // The longest has seen the most fields.
  if (other.confirmation.size() > confirmation.size()) confirmation = other.confirmation;
  for (const auto& [rule, count] : other.checks) checks[rule] += count;
  suspended.insert(other.suspended.begin(), other.suspended.end());
  for (const auto& [id, count] : other.situations) situations[id] += count;
}

std::map<std::string, std::vector<std::string>> MessageSummary::untested() const {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const RaftRuleInfo& rule : raft_rules()) {
    const std::string id(rule.id);
    if (checks.contains(id)) continue;
    by_reason[suspended.contains(id) ? suspended.at(id) : "the situation was not seen"].push_back(id);
  }
  return by_reason;
}

Event violation_note(const RuleViolation& violation) { return rule_note(violation_note_name, stored_value(violation)); }

Event summary_note(const MessageSummary& summary) { return rule_note(summary_note_name, stored_value(summary)); }

RuleViolation stored_violation(const Value& fields) {
  RuleViolation violation{.is_guess = true};
  read_field(violation, stored::upgraded_violation(fields), limits_of_note);
  return violation;
}

std::vector<RuleViolation> rule_violations(const History& history) {
  std::vector<RuleViolation> violations;
  for (const EventIndex note : history.notes()) {
    if (history.functions()[history.function(note)] != violation_note_name) continue;
    RuleViolation violation = stored_violation(history.value(note));
    if (find_raft_rule(violation.rule) == nullptr) continue;
    std::erase_if(violations, [&](const RuleViolation& old) { return signature_of(old) == signature_of(violation); });
    violations.push_back(std::move(violation));
  }
  std::ranges::stable_sort(violations, {}, &RuleViolation::time);
  return violations;
}

// Another version may know other rules and situations.
MessageSummary stored_summary(const Value& fields) {
  auto summary = read_stored<MessageSummary>(fields, {.largest = limits_of_note.largest});
  const auto is_unknown = [](const std::string& id) {
    return std::ranges::count(raft_situations, id, &RaftSituation::id) == 0;
  };
  std::erase_if(summary.checks, [](const auto& rule) { return !find_raft_rule(rule.first) || rule.second <= 0; });
  std::erase_if(summary.suspended, [](const auto& rule) { return !find_raft_rule(rule.first) || rule.second.empty(); });
  std::erase_if(summary.situations,
                [&](const auto& one) { return is_unknown(one.first) || static_cast<std::int64_t>(one.second) <= 0; });
  for (std::vector<std::string>& ids : summary.situations_by_episode) std::erase_if(ids, is_unknown);
  return summary;
}

Event snapshot_note(const SentSnapshot& snapshot) { return rule_note(snapshot_note_name, stored_value(snapshot)); }

std::optional<SentSnapshot> last_snapshot_sent_to(std::string_view node, const History& history, Instant end) {
  std::optional<SentSnapshot> last;
  for (const EventIndex note : history.notes()) {
    if (history.functions()[history.function(note)] != snapshot_note_name || history.time(note) > end) continue;
    auto snapshot = read_stored<SentSnapshot>(history.value(note), limits_of_note);
    snapshot.time = history.time(note);
    if (snapshot.to == node) last = std::move(snapshot);
  }
  return last;
}

std::optional<MessageSummary> message_summary(const History& history) {
  for (const EventIndex note : history.notes()) {
    if (history.functions()[history.function(note)] == summary_note_name) return stored_summary(history.value(note));
  }
  return std::nullopt;
}

}  // namespace faultline
