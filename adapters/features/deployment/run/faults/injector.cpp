#include "injector.hpp"

#include <fmt/format.h>

#include "history/base/phrases.hpp"
#include "nemesis/story.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::runner {

Result<void> Injector::perform(const char* step, const TimedFault& timed) {
  Event invocation{.type = EventType::invoke,
                   .process = nemesis_process,
                   .f = fmt::format("{}-{}", step, timed.fault.kind),
                   .value = to_value(timed.fault)};
  if (timed.decision != 0) invocation = invocation.with("decision", static_cast<std::int64_t>(timed.decision));
  hooks_.record(invocation);
  const Event completion = nemesis_.perform(invocation, hosts_.faults());
  hooks_.record(completion);
  since_last_step_ = {};
  if (completion.error().is_null()) return {};
  const std::string_view error = completion.error().as_text();
  return Error::environment(
      fmt::format("the fault '{}' failed to {}: {}", timed.fault.kind, step, error.substr(0, error.find('\n'))));
}

// A write that was committed before the fault may be answered a moment after it.
bool Injector::has_majority_served() const {
  return settling_.since_last_write() + std::chrono::milliseconds(500) < since_last_step_.elapsed();
}

// The agents do not see a member that fails in another way than by ending, but its clients do.
std::optional<std::string> Injector::reason_to_heal() {
  auto lifted = hosts_.why_lifted();
  was_lifted_ = lifted.has_value();
  if (was_lifted_) return lifted;
  for (const NodeName& member : untouched_) {
    was_refused_ = settling_.refuses_connections(member);
    if (was_refused_) return member + " refused connections";
  }
  constexpr double operations_without_write = 40;
  const double seconds = std::max(3.0, config_.rate > 0 ? operations_without_write / config_.rate : 0);
  if (!expects_writes_ || !has_majority_served() ||
      settling_.since_last_write() < std::chrono::duration<double>(seconds))
    return std::nullopt;
  return "the other members stopped serving writes";
}

Nodes Injector::allow_faults() {
  constexpr Duration extension = std::chrono::seconds(1);
  const Duration now = round_time_.elapsed();
  Duration end = in_force_.begin()->first;
  if (is_awaiting_majority_) end = std::max(end, now + extension);
  end += time_to_heal;
  for (const auto& [time, fault] : in_force_) end = std::min(end, fault.latest_end);
  since_allowed_ = {};
  return hosts_.allow_faults_for(end - now);
}

// A fault that has had its time may as well have ended by itself.
void Injector::note_lapse(const Nodes& members) {
  const bool is_needed = is_awaiting_majority_ || round_time_.elapsed() < in_force_.rbegin()->first;
  if (is_needed && !members.empty() && !why_ended_early_)
    why_ended_early_ = fmt::format("faultline or its agent on {} was held up", join(members, " and "));
}

bool Injector::hold_until(const std::function<bool()>& is_over) {
  const auto must_end = [this] {
    // That extends a fault while the majority is awaited, and always shows whether one has ended early.
    if (!in_force_.empty() && since_allowed_.elapsed() >= std::chrono::milliseconds(250)) note_lapse(allow_faults());
    if (!why_ended_early_) why_ended_early_ = reason_to_heal();
    return why_ended_early_ || hooks_.is_ending();
  };
  settling_.wait_until([&] { return must_end() || is_over(); }, Duration::max());
  return !must_end();
}

Result<void> Injector::await_majority(const FaultRound& round) {
  const Duration limit = longest_wait_for_majority(config_);
  if (!hold_until([&] { return has_majority_served() || since_last_step_.elapsed() >= limit; })) return {};
  if (!has_majority_served())
    return Error::environment(fmt::format(
        "{} were a connected majority, but served no write for {}; --fails-over-within sets a limit for that",
        join(round.untouched, " and "), to_text(limit)));
  hold_until([&, watch = Stopwatch()] { return watch.elapsed() >= time_for_stale_reads; });
  return {};
}

// Its time counts from when it is in force, but its limit from now.
Result<void> Injector::start(const TimedFault& timed) {
  const InForce fault{&timed, round_time_.elapsed() + longest_fault_time(config_, timed.lasts)};
  const auto entry = in_force_.emplace(round_time_.elapsed() + timed.lasts, fault);
  // The time that was allowed for the faults of an earlier round has run out on purpose.
  if (const Nodes lapsed = allow_faults(); in_force_.size() > 1) note_lapse(lapsed);
  auto started = perform("start", timed);
  in_force_.erase(entry);
  in_force_.emplace(round_time_.elapsed() + timed.lasts, fault);
  note_lapse(allow_faults());
  return started;
}

Result<void> Injector::play(const FaultRound& round) {
  // A leader whose packets are merely late may stay in office, and serve slowly.
  const auto slows_packets = [](const TimedFault& timed) { return timed.fault.kind == "packet"; };
  expects_writes_ = round.untouched.size() >= quorum(hosts_.hosts().size()) &&
                    std::ranges::none_of(round.faults, slows_packets) &&
                    service::blindness_under(config_.workload).empty() && config_.silence == Duration();
  why_ended_early_.reset();
  since_last_step_ = {};
  untouched_ = round.untouched;
  hosts_.rely_on(untouched_);

  Result<void> outcome;
  round_time_ = {};
  const auto hold_to = [&](Duration time) {
    return outcome && hold_until([&] { return round_time_.elapsed() >= time; });
  };
  const auto heal_up_to = [&](Duration time) {
    while (!in_force_.empty() && in_force_.begin()->first <= time) {
      hold_to(in_force_.begin()->first);
      if (auto healed = perform("stop", *in_force_.begin()->second.timed); outcome) outcome = healed;
      in_force_.erase(in_force_.begin());
      if (!in_force_.empty()) note_lapse(allow_faults());
    }
  };
  for (const TimedFault& timed : round.faults) {
    heal_up_to(timed.at);
    if (!hold_to(timed.at)) break;
    hooks_.print(sentence(timed.fault));
    outcome = start(timed);
  }
  is_awaiting_majority_ = outcome && expects_writes_ && !config_.faults.schedule;
  if (is_awaiting_majority_) outcome = await_majority(round);
  is_awaiting_majority_ = false;
  heal_up_to(Duration::max());
  // A member that shuts down refuses its clients, or its host is silent, for some seconds before its exit shows why.
  const auto is_explained = [this] { return hosts_.why_lifted() && !hosts_.awaits_reply(); };
  if ((was_refused_ || was_lifted_) && settling_.wait_until(is_explained, std::chrono::seconds(15)))
    why_ended_early_ = hosts_.why_lifted();
  if (!outcome || !why_ended_early_) return outcome;
  return Error::environment(*why_ended_early_ + " during a fault, which was then healed at once");
}

}  // namespace faultline::runner
