#include <faultline/live/events.hpp>

#include <algorithm>
#include <array>

namespace faultline::live {
namespace {

// Kinds that are applied without the help of the daemon that is held.
bool can_wait_for(const Decision& decision) {
  constexpr std::array<std::string_view, 5> need_the_daemon{"restart", "upgrade", "pause", "membership", "clock"};
  return std::get<EventTrigger>(decision.when).after <= Duration::zero() &&
         std::find(need_the_daemon.begin(), need_the_daemon.end(), decision.fault.kind) == need_the_daemon.end();
}

}  // namespace

EventBoard::EventBoard(const Schedule& schedule) {
  for (const Decision& decision : schedule.decisions) {
    const auto* trigger = std::get_if<EventTrigger>(&decision.when);
    if (trigger == nullptr || !needs_watching(*trigger)) continue;
    watched_.push_back({decision.id, *trigger});
    states_[decision.id].may_hold = can_wait_for(decision);
  }
}

void EventBoard::happened(std::uint64_t decision) {
  const std::lock_guard lock(mutex_);
  State& state = states_[decision];
  if (state.when || !clock_) return;
  state.when = clock_();
  wake_();
}

std::optional<Instant> EventBoard::when(std::uint64_t decision) const {
  const std::lock_guard lock(mutex_);
  const auto found = states_.find(decision);
  return found == states_.end() ? std::nullopt : found->second.when;
}

void EventBoard::performed(std::uint64_t decision) {
  const std::lock_guard lock(mutex_);
  if (const auto found = states_.find(decision); found != states_.end()) found->second.is_performed = true;
}

bool EventBoard::may_hold(std::uint64_t decision) const {
  const std::lock_guard lock(mutex_);
  const auto found = states_.find(decision);
  return found != states_.end() && found->second.may_hold;
}

bool EventBoard::holds(std::uint64_t decision) const {
  const std::lock_guard lock(mutex_);
  const auto found = states_.find(decision);
  if (found == states_.end() || !clock_) return false;
  const State& state = found->second;
  return state.may_hold && state.when && !state.is_performed && clock_() < *state.when + hold_limit;
}

Event EventBoard::as_it_begins(Event invocation) const {
  const Value &id = invocation.extra.get("decision"), &on = invocation.extra.get("on");
  const bool is_held = !on.get("call").is_null() || !on.get("frame").is_null();
  if (!id.is_integer() || !is_held) return invocation;
  const std::lock_guard lock(mutex_);
  const auto found = states_.find(static_cast<std::uint64_t>(id.as_integer()));
  if (found == states_.end() || !found->second.may_hold || !found->second.when || !clock_) return invocation;
  const Duration waited = clock_() - *found->second.when;
  if (waited < hold_limit) return invocation;
  std::vector<Value::Entry> extra{{"missed_by", waited.count()}};
  for (const Value::Entry& entry : invocation.extra.as_map()) {
    if (entry.first != Value("on")) extra.push_back(entry);
  }
  invocation.extra = Value::map(std::move(extra));
  return invocation;
}

void EventBoard::open(std::function<Instant()> clock, std::function<void()> wake) {
  const std::lock_guard lock(mutex_);
  clock_ = std::move(clock);
  wake_ = std::move(wake);
}

void EventBoard::close() {
  const std::lock_guard lock(mutex_);
  clock_ = nullptr;
  wake_ = nullptr;
}

}  // namespace faultline::live
