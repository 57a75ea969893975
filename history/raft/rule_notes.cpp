#include "rule_notes.hpp"

#include <algorithm>
#include <array>

#include "history/stored/rule_rows.hpp"
#include "raft_rules.hpp"

namespace faultline {
namespace {

constexpr std::array interruption_words{"nothing", "restart", "power-loss", "disk-error"};
constexpr std::array request_words{"other", "pre-vote", "vote", "append", "heartbeat", "snapshot"};

std::string stored_text(const Value& value) { return value.is_string() ? std::string(value.as_text()) : ""; }

std::int64_t stored_number(const Value& value) {
  constexpr std::int64_t largest = std::int64_t{1} << 60;  // Sums of a few must not overflow.
  return value.is_integer() ? std::clamp(value.as_integer(), -largest, largest) : 0;
}

template <class Item>
std::vector<Item> stored_items(const Value& list, Item (*read)(const Value&)) {
  constexpr std::size_t most_items = 32;
  std::vector<Item> items;
  for (const Value& item : list.is_list() ? list.as_list() : std::span<const Value>()) {
    if (items.size() < most_items) items.push_back(read(item));
  }
  return items;
}

template <class Items>
Value items_value(const Items& items) {
  return Value::list(std::vector<Value>(items.begin(), items.end()));
}

RuleViolation::Row stored_row(const Value& row) {
  RuleViolation::Row read{.from = stored_text(row.get("from")),
                          .to = stored_text(row.get("to")),
                          .label = stored_text(row.get("label")),
                          .remark = stored_text(row.get("remark")),
                          .is_of_leader = row.get("of_leader") == Value(true),
                          .is_wrong = row.get("wrong") == Value(true),
                          .term = stored_number(row.get("term"))};
  const auto* const request = std::ranges::find(request_words, stored_text(row.get("request")));
  if (request == request_words.end()) return stored::with_request(std::move(read));
  read.request = static_cast<RaftMessage::Kind>(request - request_words.begin());
  return read;
}

RuleViolation::Log stored_log(const Value& fields) {
  RuleViolation::Log log{.node = stored_text(fields.get("node")),
                         .remark = stored_text(fields.get("remark")),
                         .terms = stored_items(fields.get("terms"), stored_number)};
  if (fields.get("commit").is_integer()) log.commit = stored_number(fields.get("commit"));
  return log;
}

std::vector<std::string> stored_situation_ids(const Value& list) {
  std::vector<std::string> ids;
  for (const RaftSituation& situation : raft_situations) {
    if (list.is_list() && std::ranges::count(list.as_list(), Value(situation.id)) > 0) ids.emplace_back(situation.id);
  }
  return ids;
}

Event rule_note(std::string_view name, std::vector<Value::Entry> fields) {
  Event note;
  note.type = EventType::info;
  note.process = nemesis_process;
  note.f = name;
  note.value = Value::map(std::move(fields));
  return note;
}

}  // namespace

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

Event violation_note(const RuleViolation& violation) {
  std::vector<Value> rows, logs;
  rows.reserve(violation.rows.size());
  for (const RuleViolation::Row& row : violation.rows) {
    rows.push_back(Value::map({{"from", row.from},
                               {"to", row.to},
                               {"label", row.label},
                               {"remark", row.remark},
                               {"of_leader", row.is_of_leader},
                               {"wrong", row.is_wrong},
                               {"request", request_words.at(static_cast<std::size_t>(row.request))},
                               {"term", row.term}}));
  }
  logs.reserve(violation.logs.size());
  for (const RuleViolation::Log& log : violation.logs) {
    logs.push_back(Value::map({{"node", log.node},
                               {"remark", log.remark},
                               {"terms", items_value(log.terms)},
                               {"commit", log.commit ? Value(*log.commit) : Value()}}));
  }
  return rule_note(violation_note_name,
                   {{"rule", violation.rule},
                    {"interruption", interruption_words.at(static_cast<std::size_t>(violation.interruption))},
                    {"circumstance", violation.circumstance},
                    {"node", violation.node},
                    {"time", violation.time.time_since_epoch().count()},
                    {"sentence", violation.sentence},
                    {"rows", items_value(rows)},
                    {"logs", items_value(logs)},
                    {"first_index", violation.first_index},
                    {"marked", items_value(violation.marked)},
                    {"message", violation.message},
                    {"field", violation.field},
                    {"followed", items_value(violation.followed)},
                    {"damage", violation.did_damage},
                    {"guess", violation.is_guess}});
}

Event summary_note(const MessageSummary& summary) {
  std::vector<Value::Entry> situations;
  for (const auto& [id, count] : summary.situations) situations.emplace_back(id, static_cast<std::int64_t>(count));
  std::vector<Value> by_episode;
  for (const std::vector<std::string>& ids : summary.situations_by_episode) by_episode.push_back(items_value(ids));
  return rule_note(summary_note_name, {{"format", summary.format},
                                       {"messages", summary.messages},
                                       {"problem", summary.problem},
                                       {"confirmation", summary.confirmation},
                                       {"checks", Value::map({summary.checks.begin(), summary.checks.end()})},
                                       {"suspended", Value::map({summary.suspended.begin(), summary.suspended.end()})},
                                       {"situations", Value::map(std::move(situations))},
                                       {"situations_by_episode", items_value(by_episode)}});
}

RuleViolation stored_violation(const Value& fields) {
  RuleViolation violation{.rule = stored_text(fields.get("rule")),
                          .node = stored_text(fields.get("node")),
                          .time = Instant(Duration(stored_number(fields.get("time")))),
                          .sentence = stored_text(fields.get("sentence")),
                          .rows = stored_items(fields.get("rows"), stored_row),
                          .logs = stored_items(fields.get("logs"), stored_log),
                          .first_index = stored_number(fields.get("first_index")),
                          .marked = stored_items(fields.get("marked"), stored_number),
                          .message = stored_text(fields.get("message")),
                          .field = stored_text(fields.get("field")),
                          .followed = stored_items(fields.get("followed"), stored_text),
                          .did_damage = fields.get("damage") == Value(true),
                          .is_guess = fields.get("guess") != Value(false),
                          .circumstance = stored_text(fields.get("circumstance"))};
  for (std::size_t word = 0; word < interruption_words.size(); ++word) {
    if (fields.get("interruption") == Value(interruption_words.at(word)))
      violation.interruption = static_cast<RuleViolation::Interruption>(word);
  }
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

MessageSummary stored_summary(const Value& fields) {
  MessageSummary summary{.format = stored_text(fields.get("format")),
                         .messages = stored_number(fields.get("messages")),
                         .problem = stored_text(fields.get("problem")),
                         .confirmation = stored_text(fields.get("confirmation"))};
  for (const RaftRuleInfo& rule : raft_rules()) {
    const std::int64_t count = stored_number(fields.get("checks").get(rule.id));
    const std::string reason = stored_text(fields.get("suspended").get(rule.id));
    if (count > 0) summary.checks.emplace(rule.id, count);
    if (!reason.empty()) summary.suspended.emplace(rule.id, reason);
  }
  for (const RaftSituation& situation : raft_situations) {
    const std::int64_t count = stored_number(fields.get("situations").get(situation.id));
    if (count > 0) summary.situations.emplace(situation.id, count);
  }
  if (const Value& by_episode = fields.get("situations_by_episode"); by_episode.is_list())
    std::ranges::transform(by_episode.as_list(), std::back_inserter(summary.situations_by_episode),
                           stored_situation_ids);
  return summary;
}

Event snapshot_note(const SentSnapshot& snapshot) {
  return rule_note(
      snapshot_note_name,
      {{"from", snapshot.from}, {"to", snapshot.to}, {"index", snapshot.index}, {"committed", snapshot.was_committed}});
}

std::optional<SentSnapshot> last_snapshot_sent_to(std::string_view node, const History& history, Instant end) {
  std::optional<SentSnapshot> last;
  for (const EventIndex note : history.notes()) {
    if (history.functions()[history.function(note)] != snapshot_note_name || history.time(note) > end) continue;
    const Value fields = history.value(note);
    if (stored_text(fields.get("to")) != node) continue;
    last = {.from = stored_text(fields.get("from")),
            .to = std::string(node),
            .index = stored_number(fields.get("index")),
            .was_committed = fields.get("committed") == Value(true),
            .time = history.time(note)};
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
