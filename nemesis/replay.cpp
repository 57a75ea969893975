// The schedule that a run performed, from its history.
#include <faultline/grudge.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/schedule.hpp>

#include <algorithm>

#include "episode_records.hpp"
#include "history/value_parts.hpp"
#include "nemesis/action.hpp"
#include "nemesis/fault_timeline.hpp"
#include "strict.hpp"

namespace faultline {

namespace {

// A world that performs a schedule by itself tells which decision it was; else they are counted.
std::uint64_t id_of(const FaultRecord& fault, const Schedule& so_far) {
  if (fault.decision != 0 && std::ranges::count(so_far.decisions, fault.decision, &Decision::id) == 0)
    return fault.decision;
  std::uint64_t largest = 0;
  for (const Decision& decision : so_far.decisions) largest = std::max(largest, decision.id);
  return largest + 1;
}

// The event that it followed, if it can be waited for again.
std::optional<EventTrigger> event_of(const Value& told, const Schedule& so_far) {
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
  open.parameters = without_entry(open.parameters, "fallback");
  return open;
}

struct Performed {
  Schedule schedule;
  std::vector<InjectedFault> injected;  // one for each decision
};

Duration since_run_began(Instant time) { return time == no_time ? Duration() : time.time_since_epoch(); }

Performed performed_in(const History& history, std::uint64_t seed, bool keeps_roles) {
  std::vector<FaultRecord> records = fault_records(history);
  std::ranges::stable_sort(records, {}, [](const FaultRecord& record) { return record.start.completed; });
  Performed performed{.schedule = {.seed = seed, .decisions = {}}, .injected = {}};
  for (const FaultRecord& record : records) {
    const auto asked = fault_from_value(record.asked), resolved = fault_from_value(record.resolved);
    const bool is_own = resolved && resolved.value().kind == record.kind_name;  // else another tool wrote it
    if (!is_own || !record.was_injected()) continue;
    const Duration at = since_run_began(record.start.invoked_at) + record.late;
    const bool keeps_role = keeps_roles && asked && needs_primaries(asked.value());
    Decision decision{.id = id_of(record, performed.schedule),
                      .when = at,
                      .lasts = {},
                      .fault = keeps_role ? asked.value() : resolved.value()};
    if (auto on = event_of(record.trigger, performed.schedule)) decision.when = std::move(*on);
    if (record.stop.is_complete() && !record.lasted_until_healing)
      decision.lasts = std::max(Duration(), since_run_began(record.stop.invoked_at) - at);
    const Duration applied = std::max(at, since_run_began(record.start.completed_at));
    performed.injected.push_back({decision, at, applied, record.start.done, record});
    performed.schedule.decisions.push_back(std::move(decision));
  }
  return performed;
}

}  // namespace

Schedule schedule_from_history(const History& history, std::uint64_t seed) {
  return performed_in(history, seed, false).schedule;
}

std::vector<InjectedFault> injected_faults(const History& history) { return performed_in(history, 0, false).injected; }

Schedule schedule_to_repeat(const History& history, std::uint64_t seed) {
  Schedule schedule{.seed = seed, .decisions = {}};
  for (const composed::EpisodeRecord& record : composed::episode_records(history)) {
    schedule.episodes.push_back(record.episode);
    schedule.election_time = record.election_time;
  }
  if (!schedule.episodes.empty()) return schedule;
  schedule = performed_in(history, seed, true).schedule;
  for (Decision& decision : schedule.decisions) decision.fault = action::with_defaults(std::move(decision.fault));
  return schedule;
}

Schedule aimed_at_roles(Schedule schedule) {
  for (Decision& decision : schedule.decisions) decision.fault = aimed_again(decision.fault);
  return schedule;
}

}  // namespace faultline
