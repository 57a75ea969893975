#include "call_sweep.hpp"

#include "history/base/glob.hpp"
#include "history/notes/fault_record.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/episode_records.hpp"
#include "nemesis/suite/walks/vocabulary.hpp"

namespace faultline::triage {
namespace {

constexpr Shift farthest_timed_shift = 4, farthest_shift = 200;
constexpr std::size_t enough_runs_per_call = 3, most_starts_per_call = 6;

bool counts_file_calls(FaultKind kind, const Value& call) {
  if (kind == FaultKind::io_error) return call == Value("any");
  return kind == FaultKind::crash_point || kind == FaultKind::fsync_error;
}

// Replaces the number of each file call that the schedule strikes or waits for.
template <class Renumber>
Schedule with_calls_renumbered(Schedule schedule, Renumber renumber) {
  const auto change = [&](std::uint64_t& call) {
    call = static_cast<std::uint64_t>(renumber(static_cast<std::int64_t>(call)));
  };
  for (ComposedEpisode& episode : schedule.episodes) {
    if (episode.call > 0) change(episode.call);
    for (std::string& text : episode.walk) {
      suite::WalkStep step = suite::parse_step(text).value();
      if (!step.kind->strikes_call()) continue;
      step.number = static_cast<int>(std::min<std::int64_t>(renumber(step.number), suite::WalkStep::largest_number));
      text = suite::spelling_of(step);
    }
  }
  for (Decision& decision : schedule.decisions) {
    if (auto* event = std::get_if<EventTrigger>(&decision.when)) {
      if (auto* call = std::get_if<CallTrigger>(&event->what)) change(call->nth);
    }
    Value& parameters = decision.fault.parameters;
    if (!counts_file_calls(fault_kind_named(decision.fault.kind), parameters.get("call"))) continue;
    const Value& nth = parameters.get("nth");
    std::vector<Value::Entry> entries{{"nth", renumber(nth.is_integer() ? nth.as_integer() : 1)}};
    const auto is_other = [](const Value::Entry& entry) { return entry.first != Value("nth"); };
    if (parameters.is_map()) std::ranges::copy_if(parameters.as_map(), std::back_inserter(entries), is_other);
    parameters = Value::map(std::move(entries));
  }
  return schedule;
}

std::vector<std::int64_t> numbered_calls(const Schedule& schedule) {
  std::vector<std::int64_t> calls;
  with_calls_renumbered(schedule, [&](std::int64_t call) { return calls.emplace_back(call); });
  return calls;
}

std::string call_struck_by(const FaultRecord& fault) {
  return glob_of_path(stored_fields::as_string(fault.stop.done.get("call")));
}

bool has_hit_numbered_call(const FaultRecord& fault) {
  if (fault.trigger.get("call").is_string()) return fault.was_injected();
  return counts_file_calls(fault.kind, fault.parameter("call")) && fault.took_effect();
}

// Counts the strikes that outlasted their transition. One that missed because the snapshot never came, say, shows no end.
std::size_t strikes_beyond_the_end(const History& history, const StepNames& steps) {
  std::size_t count = 0;
  for (const composed::EpisodeRecord& record : composed::episode_records(history)) {
    if (!record.strike || record.strike->has_hit) continue;
    const std::string intended = name_of(composed::struck_situation(record.episode));
    if (record.strike->situation == intended || !steps.contains(intended)) ++count;
  }
  return count;
}

}  // namespace

Schedule shifted(Schedule schedule, Shift shift) {
  if (shift == 0) return schedule;
  return with_calls_renumbered(std::move(schedule),
                               [shift](std::int64_t call) { return std::max<std::int64_t>(call + shift, 1); });
}

std::string call_struck_before(const History& history, Instant seen) {
  std::string last;
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.start.invoked_at > seen) break;
    if (std::string call = call_struck_by(fault); !call.empty()) last = std::move(call);
  }
  return last;
}

CallSweep::CallSweep(Schedule round, Options options)
    : round_(std::move(round)), options_(std::move(options)), calls_(numbered_calls(round_)) {}

CallSweep::Evidence CallSweep::evidence_at(Shift shift) const {
  return evidence_.contains(shift) ? evidence_.at(shift) : Evidence();
}

bool CallSweep::is_tested(Shift shift) const {
  const Evidence seen = evidence_at(shift);
  const std::size_t strikes = seen.hits > 0 ? seen.hits : seen.misses;
  return seen.runs >= enough_runs_per_call || strikes >= options_.rounds_per_call * calls_.size();
}

std::vector<Shift> CallSweep::shifts_in_order() const {
  if (calls_.empty()) return {};
  const Shift farthest = round_.episodes.empty() ? farthest_timed_shift : farthest_shift;
  const Shift lowest = std::max(1 - std::ranges::max(calls_), -farthest);
  // The transition ends at the first call that no strike has reached, above all that one has.
  Shift highest = farthest;
  for (const auto& [shift, seen] : evidence_) {
    if (seen.hits > 0) highest = farthest;
    if (seen.hits == 0 && seen.misses > 0) highest = std::min(highest, shift);
  }
  std::vector<Shift> shifts;
  for (Shift shift = highest; shift >= lowest; --shift) shifts.push_back(shift);
  std::ranges::stable_sort(shifts, {}, [](Shift shift) { return std::abs(shift); });
  return shifts;
}

std::optional<Shift> CallSweep::take_next() {
  for (const Shift shift : shifts_in_order()) {
    if (is_tested(shift)) continue;
    Evidence& seen = evidence_[shift];
    if (seen.ended == most_starts_per_call) return std::nullopt;
    if (seen.started > seen.ended) continue;
    ++seen.started;
    return shift;
  }
  return std::nullopt;
}

void CallSweep::add(Shift shift, const History& history, bool has_verdict) {
  Evidence& seen = evidence_[shift];
  ++seen.ended;
  const bool is_timed = round_.episodes.empty();
  std::size_t hits = 0;
  for (const FaultRecord& fault : fault_records(history)) {
    const std::string call = call_struck_by(fault);
    if (is_timed ? has_hit_numbered_call(fault) : !call.empty()) ++hits;
    if (!call.empty() && call == options_.struck_call) seen.has_recorded_call = true;
  }
  // A run is undecided also because its only fault met no call, and that is evidence of the end.
  if (history.empty() || (hits > 0 && !has_verdict)) return;
  const std::size_t misses = is_timed ? std::size_t{hits == 0} : strikes_beyond_the_end(history, options_.steps);
  if (hits + misses > 0) ++seen.runs;
  seen.hits += hits;
  seen.misses += misses;
}

std::optional<Shift> CallSweep::first_gap() const {
  for (const Shift shift : shifts_in_order()) {
    if (!is_tested(shift)) return shift;
  }
  if (evidence_at(farthest_shift).hits > 0) return farthest_shift + 1;
  return std::nullopt;
}

Shift CallSweep::best_shift() const {
  const std::vector<Shift> shifts = shifts_in_order();
  const auto best = std::ranges::max_element(shifts, {}, [this](Shift shift) {
    const Evidence seen = evidence_at(shift);
    return std::pair(seen.has_recorded_call, seen.hits > 0);
  });
  return calls_struck() == 0 ? 0 : *best;
}

std::size_t CallSweep::calls_struck() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(evidence_, [](const auto& one) { return one.second.hits > 0; }));
}

std::int64_t CallSweep::call_at(Shift shift) const { return std::max<std::int64_t>(calls_.back() + shift, 1); }

}  // namespace faultline::triage
