// The part of the Operator that injects faults in place. Each round passes the same guards as an action.
#include <fmt/format.h>

#include "adapters/features/deployment/run/commands/identity.hpp"
#include "adapters/features/deployment/run/operator.hpp"
#include "fault_plan.hpp"
#include "injector.hpp"

namespace faultline::runner {

// The history has to show a fault before any of its effects. Healing does not wait long for that.
void Operator::record(Event note) {
  std::unique_lock lock(mutex_);
  notes_.push_back(std::move(note));
  wake_();
  notes_taken_.wait_for(lock, std::chrono::milliseconds(250), [this] { return notes_.empty(); });
}

std::vector<SystemEvent> Operator::take_events(Instant now) {
  const std::scoped_lock lock(mutex_);
  return hosts_ ? hosts_->take_events(now) : std::vector<SystemEvent>();
}

Result<void> Operator::open_hosts() {
  auto hosts = reach_hosts(config_, target_, members_, directory_ / "nodes", std::bind_front(&Operator::print, this));
  if (!hosts) return hosts.error();
  print(host_table(hosts.value()->hosts(), members_));
  if (auto begun = hosts.value()->begin(); !begun) return begun;
  record_.identified = members_.size();
  for (const live::remote::MemberHost& host : hosts.value()->hosts()) {
    if (!host.has_log) record_.without_journal.push_back(host.member);
  }
  const std::scoped_lock lock(mutex_);
  hosts_ = std::move(hosts).value();
  return {};
}

void Operator::close_hosts() {
  if (!hosts_ || record_.are_hosts_healed || record_.failure) return;
  const auto closed = hosts_->close();
  record_.are_hosts_healed = closed.ok();
  record_.failure = closed ? hosts_->lost() : closed.error();
  if (!closed) has_unfinished_strike_ = record_.has_unfinished_strike = true;
}

Result<FaultRound> Operator::prepare_round(std::size_t number) {
  if (auto possible = check_that_it_can_pass(number == 0 ? "Before the first fault" : "After a fault"); !possible)
    return possible.error();
  if (auto listed = await_healthy_members(); !listed) return listed.error();
  if (!std::ranges::is_permutation(members_, hosts_->hosts(), {}, &live::RunningMember::name,
                                   &live::remote::MemberHost::member))
    return Error::environment("the cluster's voters have changed");
  if (auto running = hosts_->check_members(); !running) return running.error();
  if (auto allowed = check_that_it_may_strike(); !allowed) return allowed.error();
  return plan_round(config_, number, members_);
}

Result<void> Operator::play_rounds() {
  Injector injector(config_, *hosts_, settling_,
                    {std::bind_front(&Operator::record, this), std::bind_front(&Operator::print, this),
                     std::bind_front(&Operator::is_ending, this)});
  const Stopwatch watch;
  const auto has_time_left = [&] { return !config_.faults.schedule && watch.elapsed() < config_.time_limit; };
  for (std::size_t number = 0; !is_ending() && (number < least_rounds(config_) || has_time_left()); ++number) {
    if (const auto next = plan_round(config_, number, members_))
      settling_.wait_until([this] { return is_ending() || hosts_->lost(); }, next.value().not_before - watch.elapsed());
    const auto round = prepare_round(number);
    if (!round) return round.error();
    note_strike();
    auto played = injector.play(round.value());
    if (played) hosts_->rely_on({});
    // A member that somebody else has stopped is no finding. One that has crashed has a finding of its own.
    const bool was_disturbed = !played && injector.was_disturbed();
    if (was_disturbed) has_unfinished_strike_ = record_.has_unfinished_strike = true;
    if (!played) close_hosts();
    if (!await_quiet_after_strike() || !played) return played;
  }
  return is_ending() ? Result<void>() : hosts_->check_members();
}

Result<void> Operator::inject_faults() {
  if (const auto served = await_first_service(); !served) return unhealthy_cluster(served.error().message);
  if (auto listed = await_healthy_members(); !listed) return listed;
  if (auto allowed = check_that_it_may_strike(); !allowed) return allowed;
  if (auto allowed = check_all_rounds(config_, members_); !allowed) return allowed;
  if (const auto opened = open_hosts(); !opened) {
    record_.failure = Error::environment("nothing was injected: " + opened.error().message, opened.error().remedy);
    return {};
  }
  auto played = play_rounds();
  close_hosts();
  // The end of the ssh sessions must not have taken a member with it.
  if (played && record_.quiet_for && !is_ending()) await_quiet_after_strike();
  return played;
}

}  // namespace faultline::runner
