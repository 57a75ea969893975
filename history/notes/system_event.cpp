#include <faultline/system_event.hpp>

#include <algorithm>
#include <array>

#include "notes/raft/rule_notes.hpp"
#include "notes/stored/notes.hpp"

#include "notes/faults/fault_doubts.hpp"
#include "stored_fields.hpp"

namespace faultline {
namespace {

// The `f` of the notes, by SystemEvent::Kind.
constexpr std::array<std::string_view, 14> system_event_names{
    "node-exited", "node-logged",        "restart-failed",    "recovery-failed",    "run-inconclusive",
    "writes-lost", "replicas-diverged",  "invariant-broken",  "revisions-conflict", "assertion-failed",
    "node-status", "assertion-declared", "assertion-reached", "expectation"};

// By WaitResult.
constexpr std::array<std::string_view, 6> wait_result_names{"waiting",        "met",      "broken", "not-owed",
                                                            "not-observable", "undecided"};

}  // namespace

// A note has these beside its time.
void list_fields(auto& io, SystemEvent& event) {
  io("nodes", event.nodes);
  io.if_set("what", event.what);
  io.if_set("line", event.line);
  io.if_set("log", event.log);
  io.if_set("excuse", event.excuse);
  io.if_set("while_starting", event.while_starting);
  io.if_set("whole_cluster", event.whole_cluster);
  io.if_set("waited", event.waited);
  io.if_set("role", event.status.role);
  io.if_set("term", event.status.term);
  io.if_set("commit", event.status.commit);
  io.if_set("applied", event.status.applied);
  io.if_set("digest", event.status.digest);
  io.if_set("members", event.status.members);
  io.if_set("snapshot", event.status.snapshot);
  io.if_set("start", event.start);
  io.if_set("wipes", event.wipes);
  io.if_set("cause", event.cause);
  io.if_set("detail", event.detail);
  io.if_set("stack", event.stack);
  io.if_set("outlier", event.outlier);
  io.if_set("result", stored_fields::as_word(event.result, wait_result_names));
  io.if_set("limit", event.limit);
  io.if_set("hangs", event.hangs);
  io.if_set("lacks_reads", event.lacks_reads);
  io.if_set("failure", stored_fields::as_word(event.failure, failure_kind_words));
}

namespace {

std::vector<SystemEvent> events_of_kinds(const History& history, SystemEvent::Kind first, SystemEvent::Kind last) {
  std::vector<SystemEvent> events;
  for (const EventIndex note : history.notes()) {
    const auto name = std::ranges::find(system_event_names, history.functions()[history.function(note)]);
    const auto kind = static_cast<SystemEvent::Kind>(name - system_event_names.begin());
    const Value& fields = history.value(note);
    if (kind < first || kind > last || !fields.get("nodes").is_list()) continue;
    SystemEvent& event =
        events.emplace_back(stored_fields::read_stored<SystemEvent>(stored::upgraded_system_event(kind, fields)));
    event.kind = kind;
    const Value& time = fields.get("time");
    event.time =
        time.is_integer() && time.as_integer() >= 0 ? Instant(Duration(time.as_integer())) : history.time(note);
  }
  return events;
}

}  // namespace

std::string NodeStatus::to_string() const {
  std::string text = role;
  if (term) text += (text.empty() ? "term " : " in term ") + std::to_string(*term);
  const auto add = [&text](const std::string& part) { text += (text.empty() ? "" : ", ") + part; };
  if (commit) add("commit " + std::to_string(*commit));
  if (applied) add("applied " + std::to_string(*applied));
  if (!digest.empty()) add("digest " + digest);
  if (!members.empty()) add("members " + members);
  return text;
}

Event to_note(const SystemEvent& event) {
  stored_fields::FieldWriter io;
  io.all(event);
  if (event.time != no_time) io("time", event.time);
  return {.type = EventType::info,
          .process = nemesis_process,
          .f = std::string(system_event_names.at(static_cast<std::size_t>(event.kind))),
          .value = io.object()};
}

std::vector<SystemEvent> system_events(const History& history) {
  return events_of_kinds(history, SystemEvent::Kind::exited, SystemEvent::Kind::asserted);
}

std::vector<SystemEvent> system_events(const History& history, SystemEvent::Kind kind) {
  return events_of_kinds(history, kind, kind);
}

bool may_concern_fault(const History& history, EventIndex note) {
  const std::string& f = history.functions()[history.function(note)];
  if (history.extra(note).get("process").is_integer()) return false;  // It is a client's chore.
  return std::ranges::count(system_event_names, f) == 0 && f != violation_note_name && f != summary_note_name;
}

EventIndex last_fault_note(const History& history) {
  for (auto note = history.notes().rbegin(); note != history.notes().rend(); ++note) {
    if (may_concern_fault(history, *note)) return *note;
  }
  return 0;
}

}  // namespace faultline
