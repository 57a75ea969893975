#include "expectation.hpp"

#include <algorithm>

namespace faultline::service {
namespace {

// While the rest of the cluster serves, a few failures in a row can be chance.
constexpr std::size_t failures_beyond_chance = 6;
// A wait on a machine that hardly runs Faultline is given up after so many times its limit.
constexpr int most_limits_when_starved = 4;

bool is_breach_proved(const Expectation& expectation) {
  if (expectation.waited(expectation.leaderless_until) > expectation.duty->limit) return true;
  const bool is_beyond_chance = expectation.failure_count() >= failures_beyond_chance &&
                                expectation.has_each_candidate_failed(failures_beyond_chance / 2);
  if (!(expectation.subject.is_whole_cluster() ? expectation.has_each_candidate_failed(1) : is_beyond_chance))
    return false;
  return std::ranges::all_of(expectation.candidates(), [&](const std::string& node) {
    return expectation.waited(expectation.failures.at(node).last_sent) > expectation.duty->limit;
  });
}

// A node that was not asked may have been the one that serves. That can be chance, but not for a whole failover.
bool is_suspect(const Expectation& expectation) {
  constexpr std::size_t many = 50;
  const auto has_failed_often = [](const auto& node) { return node.second.count >= many; };
  return expectation.has_each_candidate_failed(1) || (expectation.duty->kind == Duty::Kind::failover &&
                                                      std::ranges::any_of(expectation.failures, has_failed_often));
}

bool is_given_up(const Expectation& expectation, Instant now) {
  return (now - expectation.since) / most_limits_when_starved >= expectation.duty->limit;
}

WaitResult judge_state(const Expectation& expectation, Instant now) {
  const Poll poll = expectation.last_poll;
  if (poll == Poll::reached) return WaitResult::met;
  if (poll == Poll::refuted) return WaitResult::broken;
  const Duration limit = expectation.duty->limit;
  if (expectation.waited(expectation.last_poll_began) > limit)
    return poll == Poll::unknown ? WaitResult::not_observable : WaitResult::broken;
  // If the limit has passed during a slow poll, the next poll decides.
  if (expectation.waited(now) > limit || !is_given_up(expectation, now)) return WaitResult::waiting;
  return poll == Poll::stuck ? WaitResult::broken : WaitResult::undecided;
}

WaitResult judge_within_limit(const Expectation& expectation, Instant now) {
  if (expectation.has_ended()) return expectation.was_served ? WaitResult::met : WaitResult::not_observable;
  // Other waits end with their step, or with the run.
  const bool is_starved = expectation.subject.need == Need::step && is_given_up(expectation, now);
  return is_starved ? WaitResult::undecided : WaitResult::waiting;
}

WaitResult judge_beyond_limit(const Expectation& expectation, Instant now) {
  const Duty& duty = *expectation.duty;
  // A step says nothing of who is to blame. The requests that it sends do, by their own expectations.
  if (expectation.subject.need == Need::step) return expectation.was_served ? WaitResult::met : WaitResult::undecided;
  // An outage is what the clients see, whatever its reason. It is reported with its whole length.
  if (duty.kind == Duty::Kind::outage) return expectation.has_ended() ? WaitResult::broken : WaitResult::waiting;
  if (is_breach_proved(expectation)) return WaitResult::broken;

  const bool is_whole_cluster = expectation.subject.is_whole_cluster();
  const bool has_time_left = !is_whole_cluster || expectation.waited(now) - duty.limit < time_for_proof;
  const bool may_be_proved = expectation.has_ended() ? expectation.requests_in_flight > 0 : has_time_left;
  if (may_be_proved) return WaitResult::waiting;
  return is_whole_cluster && is_suspect(expectation) ? WaitResult::undecided : WaitResult::not_observable;
}

}  // namespace

Duration Expectation::waited(Instant time) const {
  const Instant start = std::max(since, duty->grace_until) + lost + duty->drift;
  return std::max(std::min(time, ended), start) - start;
}

NodeNames Expectation::candidates() const { return subject.node.empty() ? duty->nodes : NodeNames{subject.node}; }

std::size_t Expectation::failure_count() const {
  std::size_t count = 0;
  for (const std::string& node : candidates()) count += failures.contains(node) ? failures.at(node).count : 0;
  return count;
}

bool Expectation::has_each_candidate_failed(std::size_t times) const {
  return !failures.empty() && std::ranges::all_of(candidates(), [&](const std::string& node) {
    return failures.contains(node) && failures.at(node).count >= times;
  });
}

WaitResult judge(const Expectation& expectation, Instant now) {
  if (expectation.subject.need == Need::state) return judge_state(expectation, now);
  if (expectation.waited(now) <= expectation.duty->limit) return judge_within_limit(expectation, now);
  const WaitResult result = judge_beyond_limit(expectation, now);
  const bool is_against_system = result == WaitResult::broken || result == WaitResult::undecided;
  return is_against_system && !expectation.duty->is_promised ? WaitResult::not_owed : result;
}

}  // namespace faultline::service
