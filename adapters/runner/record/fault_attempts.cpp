#include "fault_attempts.hpp"

#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "schedule_file.hpp"

namespace faultline::runner {
namespace {

bool is_above_zero(const Value& counter) {
  if (counter.is_list()) return !counter.as_list().empty();
  if (counter.is_map()) return !counter.as_map().empty();
  return counter.is_integer() && counter.as_integer() > 0;
}

bool shows_effect(const Fault& fault, const Value& done) {
  const Kind* kind = find_kind(fault.kind);
  const auto is_shown = [&](const Evidence& evidence) { return is_above_zero(done.get(evidence.counter)); };
  return kind != nullptr && std::ranges::any_of(kind->evidence, is_shown);
}

std::string first_line_of(const Value& message) {
  if (message.is_map() && !message.as_map().empty()) return first_line_of(message.as_map().front().second);
  if (!message.is_string()) return message.is_null() ? "" : clip(message.to_string(), 300);
  const std::string_view text = message.as_text();
  return clip(text.substr(0, text.find('\n')), 300);
}

// These do their work while they start, and wait for the system meanwhile.
bool works_while_starting(std::string_view kind) {
  constexpr std::array<std::string_view, 4> kinds{"restart", "upgrade", "membership", "action"};
  return std::ranges::count(kinds, kind) > 0;
}

class AttemptReader {
 public:
  explicit AttemptReader(Duration time_limit)
      : too_long_(std::max<Duration>(time_limit / 2, std::chrono::seconds(5))) {}

  void read(const Event& note) {
    if (note.type == EventType::invoke) {
      asked_[note.extra.get("decision")] = note.time;
    } else if (note.f == "heal-all") {
      const Value& stopped = note.value.get("stopped");
      for (const Value& one : stopped.is_list() ? stopped.as_list() : std::span<const Value>()) end(one);
    } else if (note.f.starts_with("start-")) {
      begin(note);
    } else if (note.f.starts_with("stop-")) {
      blocks(note);
      end(note.value);
    }
  }

  FaultAttempts finish() && { return std::move(attempts_); }

 private:
  bool blocks(const Event& note) {
    const Value& decision = note.extra.get("decision");
    const std::string kind = note.f.substr(note.f.find('-') + 1);
    // In a schedule, other faults begin while such a fault waits.
    if (!decision.is_null() && works_while_starting(kind)) return false;
    const auto found = asked_.find(decision);
    const Instant asked = found == asked_.end() ? no_time : found->second;
    if (asked == no_time || note.time == no_time || note.time - asked < too_long_) return false;
    attempts_.blockage = fmt::format("the {} fault blocked for {}", kind, to_text(note.time - asked));
    return true;
  }

  void begin(const Event& note) {
    const auto fault = fault_of_note(note.value);
    if (!fault) return;
    const Value &done = note.value.get("done"), &decision = note.extra.get("decision");
    const Schedule alone{.decisions = {{.when = Duration(), .lasts = {}, .fault = fault.value()}}};
    FaultAttempt attempt{.fault = fault.value(),
                         .group = packages_of(alone).front(),
                         .decision = decision.is_integer() ? static_cast<std::uint64_t>(decision.as_integer()) : 0,
                         .error = first_line_of(note.error()),
                         .refusal = first_line_of(done.get("refused"))};
    if (const Value& missed = note.extra.get("missed_by"); missed.is_integer())
      attempt.missed_by = Duration(missed.as_integer());
    if (blocks(note) && attempt.error.empty() && !works_while_starting(attempt.fault.kind))
      attempt.error = attempts_.blockage;
    attempt.took_effect = attempt.error.empty() && shows_effect(attempt.fault, done);
    active_.push_back(attempts_.all.size());
    attempts_.all.push_back(std::move(attempt));
  }

  void end(const Value& stopped) {
    const auto fault = fault_of_note(stopped);
    if (!fault) return;
    const auto oldest =
        std::ranges::find_if(active_, [&](std::size_t index) { return attempts_.all[index].fault == fault.value(); });
    if (oldest == active_.end()) return;
    FaultAttempt& attempt = attempts_.all[*oldest];
    const Value& bypass = stopped.get("done").get("bypassed");
    attempt.was_bypassed = bypass.is_string();
    if (attempt.was_bypassed) attempt.error = first_line_of(bypass);
    if (attempt.error.empty() && shows_effect(attempt.fault, stopped.get("done"))) attempt.took_effect = true;
    active_.erase(oldest);
  }

  const Duration too_long_;
  std::map<Value, Instant> asked_;  // by decision, since the faults of a schedule overlap
  FaultAttempts attempts_;
  std::vector<std::size_t> active_;  // indices into attempts_.all, the oldest first
};

}  // namespace

FaultAttempts fault_attempts(const History& history, Duration time_limit) {
  AttemptReader reader(time_limit);
  for (const EventIndex note : history.notes()) reader.read(history.event(note));
  return std::move(reader).finish();
}

}  // namespace faultline::runner
