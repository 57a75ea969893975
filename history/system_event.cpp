#include <faultline/system_event.hpp>

#include <algorithm>
#include <array>

namespace faultline {
namespace {

// The `f` of the notes, by SystemEvent::Kind.
constexpr std::array<std::string_view, 6> system_event_names{"node-exited",     "node-logged",      "restart-failed",
                                                             "recovery-failed", "run-inconclusive", "writes-lost"};

std::string text_or_empty(const Value& value) { return value.is_string() ? std::string(value.as_text()) : ""; }

std::vector<std::string> texts_of_list(const Value& list) {
  std::vector<std::string> texts;
  for (const Value& item : list.is_list() ? list.as_list() : std::span<const Value>())
    texts.push_back(text_or_empty(item));
  return texts;
}

}  // namespace

Event to_note(const SystemEvent& event) {
  std::vector<Value::Entry> fields{{"nodes", Value::list(std::vector<Value>(event.nodes.begin(), event.nodes.end()))}};
  if (event.time != no_time) fields.emplace_back("time", event.time.time_since_epoch().count());
  if (!event.what.empty()) fields.emplace_back("what", event.what);
  if (!event.line.empty()) fields.emplace_back("line", event.line);
  if (!event.log.empty())
    fields.emplace_back("log", Value::list(std::vector<Value>(event.log.begin(), event.log.end())));
  if (!event.excuse.empty()) fields.emplace_back("excuse", event.excuse);
  if (event.while_starting) fields.emplace_back("while_starting", true);
  if (event.whole_cluster) fields.emplace_back("whole_cluster", true);
  if (event.waited > Duration::zero()) fields.emplace_back("waited", event.waited.count());
  return {.type = EventType::info,
          .process = nemesis_process,
          .f = std::string(system_event_names.at(static_cast<std::size_t>(event.kind))),
          .value = Value::map(std::move(fields))};
}

std::vector<SystemEvent> system_events(const History& history) {
  std::vector<SystemEvent> events;
  for (const EventIndex note : history.notes()) {
    const auto name = std::ranges::find(system_event_names, history.functions()[history.function(note)]);
    const Value& fields = history.value(note);
    if (name == system_event_names.end() || !fields.get("nodes").is_list()) continue;
    const Value &time = fields.get("time"), &waited = fields.get("waited");
    const bool is_timed = time.is_integer() && time.as_integer() >= 0;
    events.push_back({.kind = static_cast<SystemEvent::Kind>(name - system_event_names.begin()),
                      .nodes = texts_of_list(fields.get("nodes")),
                      .time = is_timed ? Instant(Duration(time.as_integer())) : history.time(note),
                      .what = text_or_empty(fields.get("what")),
                      .line = text_or_empty(fields.get("line")),
                      .log = texts_of_list(fields.get("log")),
                      .excuse = text_or_empty(fields.get("excuse")),
                      .while_starting = fields.get("while_starting") == Value(true),
                      .whole_cluster = fields.get("whole_cluster") == Value(true),
                      .waited = Duration(waited.is_integer() ? waited.as_integer() : 0)});
  }
  return events;
}

}  // namespace faultline
