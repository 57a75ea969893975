#include "counterexample.hpp"

#include <set>

#include "history/value_parts.hpp"
#include "txn/excerpt.hpp"

namespace faultline::mvcc {
namespace {

// Removes chunks of halving size, as long as `is_kept` accepts what is left (Zeller and Hildebrandt's delta debugging).
// True if no single item can go.
template <class Item, class Accept>
bool reduce(std::vector<Item>& items, const Accept& is_kept, const std::function<bool()>& stop) {
  for (std::size_t chunk = std::max<std::size_t>(items.size() / 2, 1);;) {
    const std::size_t before = items.size();
    for (std::size_t end = items.size(); end > 0; end -= std::min(chunk, end)) {
      if (stop()) return false;
      std::vector<Item> rest = items;
      rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(end - std::min(chunk, end)),
                 rest.begin() + static_cast<std::ptrdiff_t>(end));
      if (is_kept(rest)) items = std::move(rest);
    }
    if (chunk == 1 && items.size() == before) return true;
    chunk = std::max<std::size_t>(std::min(chunk, items.size()) / 2, 1);
  }
}

// The operations of the log within `radius` of those that the violation names.
std::vector<OperationIndex> around(const Log& log, const Violation& violation, std::size_t radius) {
  const Watch watch = violation.watch == none ? Watch() : log.all.watches[violation.watch];
  std::vector<OperationIndex> near;
  for (const OperationIndex o : log.operations) {
    const auto is_near = [&](OperationIndex to) { return to != none && (o < to ? to - o : o - to) <= radius; };
    const Request& request = log.all.requests[o];
    if (is_near(violation.culprit) || is_near(violation.other) || o == watch.creator ||
        o == watch.earlier_progress_request ||
        (request.kind == Request::Kind::compact && request.compact_at == violation.revision))
      near.push_back(o);
  }
  return near;
}

// The culprit, the writes of its key from operation `first` on, and the writes and grants that their replies rest on.
// The search needs a whole history, and a cut in time alone leaves reads of values that are no longer written.
std::vector<OperationIndex> writes_of_key(const Log& log, const Violation& violation, OperationIndex first) {
  const auto writes_key = [&](const RequestStep& step) {
    return step.kind != RequestStep::Kind::range && step.keys.contains(violation.key);
  };
  std::vector<OperationIndex> pending{violation.culprit};
  for (const OperationIndex o : log.operations) {
    const Request& request = log.all.requests[o];
    const bool may_write = std::ranges::any_of(log.all.branch(request, false), writes_key) ||
                           std::ranges::any_of(log.all.branch(request, true), writes_key);
    const bool is_in_span = o >= first && log.floors[o] < violation.revision;
    const bool is_revoke = request.kind == Request::Kind::revoke;
    if (request.kind == Request::Kind::grant || (is_in_span && (may_write || is_revoke))) pending.push_back(o);
  }
  std::set<OperationIndex> kept;
  while (!pending.empty()) {
    const OperationIndex o = pending.back();
    pending.pop_back();
    if (!kept.insert(o).second) continue;
    for (const RequestStep& step : log.all.answered(log.all.requests[o])) {
      for (const KeyValue& shown : log.all.found(step)) pending.push_back(log.all.writes[shown.write].writer);
    }
  }
  return {kept.begin(), kept.end()};
}

// Only a partial history may have responses of a watch that it does not create.
bool creates_its_watches(const Log& log) {
  const auto is_created = [&](const WatchResponse& response) {
    return log.includes[log.all.watches[response.watch].creator];
  };
  return std::ranges::all_of(log.operations, [&](OperationIndex o) {
    return std::ranges::all_of(log.all.responses_of(log.all.requests[o]), is_created);
  });
}

// A keys-only range gets the values that it stands for, because the replies that showed them may be left out.
Value with_resolved_values(const Operations& all, const Request& range, const Value& reply) {
  std::vector<Value> entries;
  for (const KeyValue& shown : all.found(all.answered(range).front()))
    entries.push_back(with_entry(reply.get("kvs").as_list()[entries.size()], "value", all.writes[shown.write].value));
  return entries.empty() ? reply : with_entry(reply, "kvs", Value::list(std::move(entries)));
}

// A response without `n` gets its number, so that leaving out another does not look like a lost event.
Event with_numbered_responses(const Operations& all, EventIndex at) {
  Event event = all.history->event(at);
  const OperationIndex o = all.history->operation_of(at);
  if (o == none || event.type != EventType::ok) return event;
  if (all.requests[o].is_keys_only) event.value = with_resolved_values(all, all.requests[o], event.value);
  if (all.requests[o].responses.size() == 0) return event;
  std::vector<Value> numbered;
  for (const WatchResponse& response : all.responses_of(all.requests[o]))
    numbered.push_back(with_entry(event.value.get("responses").as_list()[numbered.size()], "n", response.number));
  event.value = with_entry(event.value, "responses", Value::list(std::move(numbered)));
  return event;
}

std::int64_t watch_name(const Operations& all, const Violation& violation) {
  return violation.watch == none ? 0 : all.watches[violation.watch].name;
}

bool shows_rule(const std::vector<Event>& events, const Violation& violation, std::int64_t watch,
                const std::function<bool()>& stop) {
  const Rule rule = violation.rule;
  const History history = txn::history_of(events);
  const auto all = Operations::of(history);
  if (!all) return false;
  std::vector<OperationIndex> operations(history.operation_count());
  for (OperationIndex o = 0; o < operations.size(); ++o) operations[o] = o;
  Log log(all.value(), all.value().scope, operations);
  analyse(log, stop, violation.needs_search);
  return log.violations.contains(rule) && watch_name(all.value(), log.violations.at(rule)) == watch;
}

// A request or a response of a watch operation: the index of its event, and its place in the list.
using Message = std::pair<std::size_t, std::size_t>;

std::string_view messages_field(const Event& event) {
  return event.type == EventType::invoke ? "requests" : "responses";
}

std::vector<Event> with_only(std::vector<Event> events, const std::vector<Message>& messages) {
  auto next = messages.begin();
  for (std::size_t i = 0; i < events.size(); ++i) {
    const Value list = events[i].value.get(messages_field(events[i]));
    if (events[i].f != "watch" || !list.is_list()) continue;
    std::vector<Value> kept;
    for (; next != messages.end() && next->first == i; ++next) kept.push_back(list.as_list()[next->second]);
    events[i].value = with_entry(events[i].value, messages_field(events[i]), Value::list(std::move(kept)));
  }
  return events;
}

}  // namespace

Counterexample shrink(const Log& log, const Violation& violation, const std::function<bool()>& stop) {
  const Scope whole = log.scope;
  Counterexample example{violation, whole, {log.operations.begin(), log.operations.end()}};
  const auto shows_it = [&](Scope scope, const std::vector<OperationIndex>& operations) {
    Log part(log.all, scope, operations);
    if (!(scope.is_partial || creates_its_watches(part)) || !analyse(part, stop, violation.needs_search)) return false;
    const auto found = part.violations.find(violation.rule);
    if (found == part.violations.end() || found->second.culprit != violation.culprit ||
        found->second.revision != violation.revision)
      return false;
    example.violation = found->second;
    example.scope = scope;
    return true;
  };
  const auto narrow_down = [&](Scope scope) {
    if (violation.needs_search && scope.is_partial) return false;
    for (const OperationIndex first : {violation.other, OperationIndex{0}}) {
      if (!violation.needs_search || violation.key == none || stop()) break;
      std::vector<OperationIndex> writes = writes_of_key(log, violation, first);
      if (!shows_it(scope, writes)) continue;
      example.operations = std::move(writes);
      return true;
    }
    for (std::size_t radius = 0; !stop(); radius = std::max<std::size_t>(radius * 16, 16)) {
      std::vector<OperationIndex> near = around(log, violation, radius);
      if (shows_it(scope, near)) return example.operations = std::move(near), true;
      if (near.size() == log.operations.size()) break;
    }
    return false;
  };
  const Scope loosest_first[] = {
      {true, true, true}, {true, whole.others_compact, true}, {true, whole.others_compact, whole.is_partial}, whole};
  if (!std::ranges::any_of(loosest_first, narrow_down)) return example;
  example.is_minimal =
      reduce(example.operations, [&](const auto& rest) { return shows_it(example.scope, rest); }, stop);
  // Without the premise of the whole history, the sentence of a part might not be true of the whole.
  if (!example.scope.is_partial) example.violation = violation;
  return example;
}

std::vector<Event> excerpt_of(const Operations& all, const Counterexample& example, const std::function<bool()>& stop) {
  const History& history = *all.history;
  std::set<EventIndex> kept;
  Process unused = 0;
  for (const OperationIndex o : example.operations) {
    kept.insert({history.invoked(o), history.completed(o)});
    unused = std::max(unused, history.process(history.invoked(o)) + 1);
  }
  for (const NotedCompaction& noted : all.noted_compactions) {
    if (history.operation_of(noted.invoked) == none &&
        (noted.revision == example.violation.revision || !example.scope.others_compact))
      kept.insert({noted.invoked, noted.completed});
  }
  kept.erase(none);
  Event begin{.process = unused,
              .f = "begin",
              .value = Value::map({{"others_write", example.scope.others_write},
                                   {"others_compact", example.scope.others_compact},
                                   {"partial", example.scope.is_partial}}),
              .time = history.time(*kept.begin())};
  if (all.scope.values_repeat) begin.value = with_entry(begin.value, "values_repeat", true);
  std::vector<Event> events{begin, begin};
  events.back().type = EventType::ok;
  std::vector<Message> messages;
  for (const EventIndex at : kept) {
    const Event& event = events.emplace_back(with_numbered_responses(all, at));
    const Value& list = event.value.get(messages_field(event));
    for (std::size_t i = 0; event.f == "watch" && list.is_list() && i < list.as_list().size(); ++i)
      messages.emplace_back(events.size() - 1, i);
  }
  const auto shows_it = [&](const std::vector<Message>& rest) {
    return shows_rule(with_only(events, rest), example.violation, watch_name(all, example.violation), stop);
  };
  reduce(messages, shows_it, stop);
  return with_only(std::move(events), messages);
}

}  // namespace faultline::mvcc
