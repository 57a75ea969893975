// Upgrades of the notes in a history. Versions up to 0.6 stored some of their fields only as words. Pure.
#pragma once

#include <faultline/system_event.hpp>

#include <charconv>

#include "history/notes/stored_fields.hpp"

namespace faultline::stored {

inline Value upgraded_system_event(SystemEvent::Kind kind, Value fields) {
  using enum SystemEvent::Kind;
  if (kind != restart_failed && kind != stalled && kind != invariant) return fields;
  const std::string what = stored_fields::as_string(fields.get("what"));
  const auto set = [&fields](std::string_view name, Value value) {
    fields = with_entry(fields, name, std::move(value));
  };
  if (kind == restart_failed && what.starts_with("not ready within")) set("hangs", true);
  if (kind == stalled && what.starts_with("reads")) set("lacks_reads", true);
  if (fields.get("lacks_reads") == Value(true) && what != "reads or writes") set("failure", "partial-stall");
  if (kind == invariant && what.starts_with("two leaders")) set("failure", "two-leaders");
  if (kind == invariant && what.starts_with("term went back")) set("failure", "lost-term");
  return fields;
}

// The kind and the term of a message that breaks a rule were only in the label of its row.
inline Value upgraded_violation(const Value& fields) {
  constexpr std::pair<std::string_view, std::string_view> requests[] = {{"RequestVote, term ", "vote"},
                                                                        {"PreVote", "pre-vote"},
                                                                        {"Append", "append"},
                                                                        {"Heartbeat", "heartbeat"},
                                                                        {"Snapshot", "snapshot"}};
  std::vector<Value> rows(std::from_range, items_in(fields.get("rows")));
  for (Value& row : rows) {
    const std::string label = row.get("request").is_null() ? stored_fields::as_string(row.get("label")) : "";
    for (const auto& [beginning, request] : requests) {
      if (!label.starts_with(beginning)) continue;
      std::int64_t term = 0;
      std::from_chars(label.data() + beginning.size(), label.data() + label.size(), term);
      row = with_entry(with_entry(row, "request", request), "term", term);
    }
  }
  return with_entry(fields, "rows", Value::list(std::move(rows)));
}

}  // namespace faultline::stored
