// The schedule that a run performed, from its history.
#include <faultline/action.hpp>
#include <faultline/fault_timeline.hpp>
#include <faultline/grudge.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/schedule.hpp>

#include <algorithm>

#include "strict.hpp"

namespace faultline {

namespace {

// A world that performs a schedule by itself tells which decision it was; else they are counted.
std::uint64_t id_of(const Event& note, const Schedule& so_far) {
  std::uint64_t largest = 0;
  const Value& told = note.extra.get("decision");
  bool is_free = told.is_integer() && told.as_integer() >= 1;
  for (const Decision& decision : so_far.decisions) {
    largest = std::max(largest, decision.id);
    is_free = is_free && decision.id != static_cast<std::uint64_t>(told.as_integer());
  }
  return is_free ? static_cast<std::uint64_t>(told.as_integer()) : largest + 1;
}

// The event that it followed, if it can be waited for again.
std::optional<EventTrigger> event_of(const Event& note, const Schedule& so_far) {
  const Value& told = note.extra.get("on");
  if (told.is_null()) return std::nullopt;
  auto trigger = trigger_from_value(told, {});
  if (!trigger) return std::nullopt;
  const auto* heal = std::get_if<HealTrigger>(&trigger.value().what);
  const bool is_known =
      heal == nullptr || std::any_of(so_far.decisions.begin(), so_far.decisions.end(),
                                     [&](const Decision& decision) { return decision.id == heal->decision; });
  return is_known ? std::optional(std::move(trigger).value()) : std::nullopt;
}

// Of a fault as it was resolved: for the leader, if it was for the leader.
Fault aimed_again(const Fault& resolved) {
  Fault open = resolved;
  open.nodes.clear();
  open.grudge.clear();
  if (!needs_primaries(open)) return resolved;
  std::vector<Value::Entry> parameters;
  for (const Value::Entry& entry : open.parameters.as_map()) {
    if (entry.first != Value("fallback")) parameters.push_back(entry);
  }
  open.parameters = Value::map(std::move(parameters));
  return open;
}

struct Performed {
  Schedule schedule;
  std::vector<InjectedFault> injected;  // one for each decision
};

Performed read_notes(const History& history, std::uint64_t seed, bool keeps_roles) {
  struct Begun {
    std::size_t decision;
    Duration at;
    Fault fault;  // as it was resolved
    Value id;     // of the decision, if its notes have one
  };
  Schedule schedule{.seed = seed, .decisions = {}};
  std::vector<Begun> active;  // oldest first
  std::vector<InjectedFault> injected;
  // The operations of different decisions may overlap, so a completion finds its invocation by the decision.
  std::map<Value, Event> invocations;
  for (const EventIndex note : history.notes()) {
    const Event event = history.event(note);
    if (!event.f.starts_with("start-") && !event.f.starts_with("stop-")) continue;
    const Value& id = event.extra.get("decision");
    if (event.type == EventType::invoke) {
      invocations[id] = invocations[Value()] = event;
      continue;
    }
    const auto fault = fault_of_note(event.value);
    if (!fault) continue;  // notes of another tool
    const Event& invocation = invocations[invocations.contains(id) ? id : Value()];
    const Value& late = event.extra.get("late");
    const Duration asked = invocation.time == no_time ? Duration() : invocation.time.time_since_epoch();
    const Duration at = asked + Duration(late.is_integer() ? late.as_integer() : 0);
    if (event.f == "start-" + fault.value().kind && event.error().is_null()) {
      const auto invoked = fault_of_note(invocation.value);
      const bool keeps_role = keeps_roles && invoked && needs_primaries(invoked.value());
      active.push_back({schedule.decisions.size(), at, fault.value(), id});
      Decision decision{
          .id = id_of(event, schedule), .when = at, .lasts = {}, .fault = keeps_role ? invoked.value() : fault.value()};
      if (auto on = event_of(event, schedule)) decision.when = std::move(*on);
      const Duration applied = std::max(at, event.time.time_since_epoch());
      injected.push_back({decision, at, applied, event.value.get("done")});
      schedule.decisions.push_back(std::move(decision));
    } else if (event.f == "stop-" + fault.value().kind) {
      const auto ended = std::ranges::find_if(active, [&](const Begun& begun) {
        return begun.fault == fault.value() && (id.is_null() || begun.id.is_null() || begun.id == id);
      });
      if (ended == active.end()) continue;
      schedule.decisions[ended->decision].lasts = std::max(Duration::zero(), at - ended->at);
      injected[ended->decision].decision.lasts = schedule.decisions[ended->decision].lasts;
      active.erase(ended);
    }
  }
  return {std::move(schedule), std::move(injected)};
}

}  // namespace

Schedule schedule_from_history(const History& history, std::uint64_t seed) {
  return read_notes(history, seed, false).schedule;
}

std::vector<InjectedFault> injected_faults(const History& history) { return read_notes(history, 0, false).injected; }

Schedule schedule_to_repeat(const History& history, std::uint64_t seed) {
  Schedule schedule = read_notes(history, seed, true).schedule;
  for (Decision& decision : schedule.decisions) decision.fault = action::with_defaults(std::move(decision.fault));
  return schedule;
}

Schedule aimed_at_roles(Schedule schedule) {
  for (Decision& decision : schedule.decisions) decision.fault = aimed_again(decision.fault);
  return schedule;
}

}  // namespace faultline
