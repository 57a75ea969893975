
#include <fmt/format.h>

#include <map>
#include <set>

#include <faultline/text.hpp>

#include "checker/durability.hpp"

namespace faultline {
namespace {

// Calls visit(kind, key, value) for each step [kind key value] of a transaction.
template <class Visit>
void for_each_step(const Value& transaction, Visit visit) {
  for (const Value& step : transaction.is_list() ? transaction.as_list() : std::span<const Value>()) {
    if (!step.is_list() || step.as_list().size() != 3) continue;
    const auto parts = step.as_list();
    if (parts[0].is_string() || parts[0].is_keyword()) visit(parts[0].as_text(), parts[1], parts[2]);
  }
}

// By key, the elements that its final reads show.
std::map<Value, std::set<Value>> finally_read(const History& history) {
  std::map<Value, std::set<Value>> shown;
  for (auto event = static_cast<EventIndex>(history.size()); event-- > 0;) {
    const OperationIndex o = history.operation_of(event);
    if (o == none) continue;
    bool writes = false;
    for_each_step(history.value(history.invoked(o)),
                  [&](std::string_view kind, const Value&, const Value&) { writes |= kind != "r"; });
    if (writes) break;
    if (event != history.invoked(o) || history.outcome(o) != Outcome::ok) continue;
    for_each_step(history.value(history.completed(o)), [&](std::string_view, const Value& key, const Value& list) {
      std::set<Value>& elements = shown[key];
      if (list.is_list()) elements.insert(list.as_list().begin(), list.as_list().end());
    });
  }
  return shown;
}

}  // namespace

LostAppends lost_appends(const History& history) {
  constexpr std::size_t most_listed = 20;
  const std::map<Value, std::set<Value>> shown = finally_read(history);
  LostAppends lost{.keys = {}, .event = {.kind = SystemEvent::Kind::lost_writes}};
  std::set<Value> keys;
  for (EventIndex event = 0; event < history.size() && !shown.empty(); ++event) {
    if (history.type(event) != EventType::ok || history.operation_of(event) == none) continue;
    const Value& steps = history.value(history.invoked(history.operation_of(event)));
    for_each_step(steps, [&](std::string_view kind, const Value& key, const Value& element) {
      const auto found = kind == "append" ? shown.find(key) : shown.end();
      if (found == shown.end() || found->second.contains(element)) return;
      keys.insert(key);
      if (lost.count++ == 0) lost.event.time = history.time(event);
      if (lost.count > most_listed) return;
      const std::uint32_t line = history.line(event) != 0 ? history.line(event) : event + 1;
      lost.event.log.push_back(fmt::format("append {} to key {}, acknowledged in line {}",
                                           clip(element.to_string(), 40), clip(key.to_string(), 40), line));
    });
  }
  lost.keys.assign(keys.begin(), keys.end());
  lost.event.what =
      fmt::format("{} acknowledged {} in no final read", lost.count, lost.count == 1 ? "append is" : "appends are");
  return lost;
}

}  // namespace faultline
