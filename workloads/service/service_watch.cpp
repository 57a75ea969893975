#include "service_watch.hpp"

#include <array>

#include "history/notes/node_cause.hpp"
#include "wait_events.hpp"
#include "workloads/proposed.hpp"

namespace faultline::service {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

std::optional<std::int64_t> position_in(const NodeSample& sample) {
  if (!sample.is_up || !sample.status) return std::nullopt;
  return sample.status->applied ? sample.status->applied : sample.status->commit;
}

bool reports_stuck_nodes(const SystemEvent& event) {
  using enum SystemEvent::Kind;
  return event.is_finding() && (event.kind == stalled || event.kind == restart_failed || is_lag(event));
}

Duration time_without_requests(const Expectation& wait, Instant now) {
  return wait.requests_in_flight == 0 ? now - wait.last_answer : Duration();
}

// Nothing is known of a long time without requests. One key of many is asked for much less often than the cluster.
bool have_requests_ceased(const Expectation& wait, Instant now) {
  const Duration longest_pause = wait.subject.key.is_null() ? wait.duty->limit / 2 : 2 * wait.duty->limit;
  return time_without_requests(wait, now) > std::max<Duration>(longest_pause, seconds(1));
}

// Whether the note of a fault, or of the healing of all, tells of waits that did not follow a skewed clock.
bool has_unadjusted_waits(const Value& note) {
  const Value& stopped = note.get("stopped");
  return !note.get("done").get("unadjusted_waits").is_null() ||
         (stopped.is_list() && std::ranges::any_of(stopped.as_list(), has_unadjusted_waits));
}

}  // namespace

std::string blindness_under(const WorkloadInfo& workload) {
  const bool is_blind = are_held(workload.objects) || is_proposed(workload);
  return is_blind ? "a healthy cluster may refuse the operations of this workload" : "";
}

ServiceWatch::ServiceWatch(WatchOptions options)
    : options_(std::move(options)),
      faults_(options_.nodes, options_.limits),
      outage_duty_(std::make_shared<Duty>(
          Duty{Duty::Kind::outage, options_.nodes, options_.limits.outage.value_or(Duration()), {}, true})),
      reads_(first_serving(options_.before.reads)),
      writes_(first_serving(options_.before.writes)) {
  update_duty();
  awaits_first_write_ = false;
}

ServiceWatch::Serving ServiceWatch::first_serving(Availability::Level level) const {
  const bool has_each_answered = !options_.before.was_redirected && options_.workers >= options_.nodes.size();
  const auto addressed = has_each_answered ? level : std::min(level, Availability::Level::somewhere);
  return {{options_.nodes, level}, {options_.nodes, addressed}};
}

void ServiceWatch::see(const Event& event) {
  advance(event.time);
  if (event.process == nemesis_process) {
    if (faults_.see_note(event)) update_duty();
    if (has_unadjusted_waits(event.value)) distrust("a clock fault may have made a timed wait hang", event.time);
  } else if (event.type == EventType::invoke) {
    see_invocation(event);
  } else {
    see_completion(event);
  }
}

void ServiceWatch::see_nodes(const std::vector<NodeSample>& samples, Instant now) {
  advance(now);
  std::optional<std::int64_t> highest_term;
  for (const NodeSample& sample : samples) {
    if (faults_.see_process(sample.name, sample.is_up, now_)) update_duty();
    if (!sample.is_up || !sample.status) continue;
    if (faults_.see_answer(sample.name, sample.sampled)) update_duty();
    if (!sample.status->leads() || sample.status->term < highest_term) continue;
    highest_term = sample.status->term;
    leader_ = sample.name;
  }
  note_failover();
  if (options_.has_exact_roles && duty_->kind == Duty::Kind::failover) see_missing_leader(samples);
  if (options_.has_exact_positions && duty_->kind == Duty::Kind::recovery) see_positions(samples);
}

// Requests that were sent before the limit may hang until the election, and then there is none that fails after it.
void ServiceWatch::see_missing_leader(const std::vector<NodeSample>& samples) {
  const auto writes = open_.find({Need::writes});
  if (writes == open_.end() || leader_.empty() || std::ranges::contains(duty_->nodes, leader_)) return;
  Instant oldest = Instant::max();
  for (const std::string& node : duty_->nodes) {
    const auto sample = std::ranges::find(samples, node, &NodeSample::name);
    if (sample == samples.end() || !sample->is_up) return;
    const NodeStatus status = sample->status.value_or(NodeStatus());
    if (status.role.empty() || status.leads()) return;
    oldest = std::min(oldest, sample->sampled);
  }
  writes->second->leaderless_until = oldest;
}

// Each advance of the leader is a request to its followers.
void ServiceWatch::see_positions(const std::vector<NodeSample>& samples) {
  const auto leader = std::ranges::find(samples, leader_, &NodeSample::name);
  const auto goal = leader == samples.end() ? std::nullopt : position_in(*leader);
  if (!goal) return;
  for (const NodeSample& sample : samples) {
    const auto position = position_in(sample);
    const bool must_follow =
        std::ranges::count(duty_->nodes, sample.name) > 0 && !faults_.damaged().contains(sample.name);
    if (!position || !must_follow || sample.sampled <= positions_[sample.name].sampled) continue;
    const Positions before = std::exchange(positions_[sample.name], {*position, *goal, sample.sampled});
    const Subject subject{Need::progress, sample.name};
    if (*position != before.own || *position >= *goal) {
      meet(subject);
    } else if (*goal > before.leaders) {
      const WaitPointer wait = open(subject);
      Expectation::Failures& failures = wait->failures[sample.name];
      failures = {failures.count + 1, sample.sampled, sample.status.value_or(NodeStatus()).to_string()};
      wait->last_answer = now_;
    }
  }
}

void ServiceWatch::see_passed_audit() {
  faults_.see_passed_audit();
  update_duty();
}

void ServiceWatch::update_duty() {
  Duty duty = options_.blindness.empty() ? faults_.duty() : Duty{.excuse = options_.blindness};
  if (duty.kind == duty_->kind && duty.nodes == duty_->nodes) {
    duty.drift = std::max(duty.drift, duty_->drift);  // A drift that has ended has still made the timers late.
    *duty_ = std::move(duty);
    return;
  }
  for (const auto& [subject, wait] : std::exchange(open_, {})) end(*wait, now_);
  duty_ = std::make_shared<Duty>(std::move(duty));
  // A majority that has kept its leader has not failed over.
  awaits_first_write_ = duty_->kind != Duty::Kind::failover || std::ranges::count(duty_->nodes, leader_) == 0;
  is_late_ = has_wished_new_clients_ = has_majority_served_ = false;
  longest_failover_wait_.reset();
  for (ServingNodes* nodes : {&reads_.workers, &reads_.addressed, &writes_.workers, &writes_.addressed})
    nodes->count_anew();
}

void ServiceWatch::advance(Instant now) {
  constexpr Duration longest_sleep = milliseconds(250), between_reviews = milliseconds(50);
  if (now_ == no_time) now_ = now;
  if (const Duration pause = now - now_; pause > longest_sleep) {
    for (const auto& [subject, wait] : open_) wait->lost += pause;
    if (outage_ && !outage_->has_ended()) outage_->lost += pause;
    step_.lost += pause;
  }
  now_ = std::max(now_, now);
  if (now_ < next_review_) return;
  next_review_ = now_ + between_reviews;
  review();
}

void ServiceWatch::review() {
  if (outage_ && have_requests_ceased(*outage_, now_)) end(*outage_, outage_->last_answer);
  // The fault outlasts the proof of a missing failover, so that a replay of its schedule has time for the proof too.
  const auto breach = breaches_.find(Duty::Kind::failover);
  is_late_ =
      breach != breaches_.end() && breach->second->duty == duty_ && now_ - breach->second->ended < duty_->limit / 2;
  if (is_late_) late_for_ = awaited_text(breach->second->subject);
  for (const auto& [subject, wait] : open_) {
    if (have_requests_ceased(*wait, now_)) end(*wait, wait->last_answer);
    conclude(*wait);
    if (!is_overdue(*wait)) continue;
    const bool has_time_left = wait->waited(now_) - duty_->limit < time_for_proof;
    if (!is_late_ && duty_->is_promised && may_hold_faults_ && has_time_left) {
      is_late_ = true;
      late_for_ = awaited_text(subject);
    }
    const bool may_be_clients = duty_->kind == Duty::Kind::recovery && subject.need != Need::progress;
    if (may_be_clients && wait->waited(now_) > duty_->limit / 2 && !std::exchange(has_wished_new_clients_, true))
      wishes_new_clients_ = true;
  }
  std::erase_if(open_, [](const auto& entry) { return entry.second->has_ended(); });
}

bool ServiceWatch::is_overdue(const Wait& wait) const {
  if (wait.has_ended()) return false;
  const Duration third = wait.duty->limit / 3;
  // Faults in quick succession must not hide a cluster that never serves between them.
  if (wait.subject.is_whole_cluster() && wait.subject.need == Need::writes)
    return unserved_since_ != no_time && now_ - unserved_since_ - wait.lost > third;
  if (wait.subject.key.is_null()) return wait.waited(now_) > third && wait.has_each_candidate_failed(2);
  // A key that keeps failing while writes succeed is late sooner, unless the workload has retired it.
  const bool do_writes_succeed = unserved_since_ == no_time || now_ - unserved_since_ < seconds(1);
  const Duration patience = do_writes_succeed ? std::min<Duration>(third, seconds(1)) : third;
  const bool keeps_failing =
      wait.failure_count() >= 3 && (does_every_node_serve(wait.subject.need) || wait.has_each_candidate_failed(1));
  const bool is_in_use = time_without_requests(wait, now_) < std::min<Duration>(wait.duty->limit, seconds(5));
  return wait.waited(now_) > patience && keeps_failing && is_in_use;
}

// A cluster that serves nothing also fails each key and each node, and one of those may reach its limit first.
bool ServiceWatch::is_part_of_wider_stall(const Wait& wait) const {
  const Subject& own = wait.subject;
  const std::array<Subject, 3> wider{{{own.need}, {own.need, own.node}, {own.need, {}, own.key}}};
  return std::ranges::any_of(wider, [&](const Subject& subject) {
    const auto other = open_.find(subject);
    if (other == open_.end() || other->second.get() == &wait || other->second->has_ended()) return false;
    const Wait& wide = *other->second;
    const bool do_others_hang = wide.requests_in_flight > wait.requests_in_flight + 1;
    return wide.waited(now_) > duty_->limit / 2 && (wide.has_each_candidate_failed(1) || do_others_hang);
  });
}

ServiceWatch::WaitPointer ServiceWatch::open(const Subject& subject) {
  WaitPointer& wait = open_[subject];
  if (!wait || wait->has_ended()) wait = std::make_shared<Wait>(Wait{{subject, duty_, now_}});
  return wait;
}

void ServiceWatch::meet(const Subject& subject) {
  const auto found = open_.extract(subject);
  if (!found || found.mapped()->has_ended()) return;
  found.mapped()->was_served = true;
  end(*found.mapped(), now_);
  // A stall of all keys has ended, and says nothing against a key that has not been asked for since.
  const bool was_of_all_keys = found.mapped()->failure_count() >= 6 && found.mapped()->has_each_candidate_failed(1);
  if (!subject.key.is_null() || !was_of_all_keys) return;
  for (const auto& [other, wait] : open_) {
    const bool is_within = other.need == subject.need && (subject.node.empty() || other.node == subject.node);
    const bool began_meanwhile = wait->since >= found.mapped()->since;
    if (!is_within || !began_meanwhile || other.key.is_null() || wait->has_ended()) continue;
    wait->failures.clear();
    wait->since = now_;
  }
}

// A write shows a failover only if the leader was lost. Without roles, an interruption says so, or else that the others
// have done without each node in turn.
void ServiceWatch::note_failover() {
  constexpr Duration interruption = milliseconds(300);
  if (!awaits_first_write_ || !has_majority_served_ || !longest_failover_wait_) return;
  const Expectation& wait = *longest_failover_wait_;
  for (const std::string& node : options_.nodes) {
    if (std::ranges::count(duty_->nodes, node) == 0) dispensable_.insert(node);
  }
  const bool was_interrupted = wait.ended - wait.since - wait.lost > interruption || wait.has_each_candidate_failed(1);
  const bool has_failed_over = leader_.empty() ? was_interrupted || dispensable_.size() == options_.nodes.size()
                                               : std::ranges::count(duty_->nodes, leader_) > 0;
  if (!has_failed_over) return;
  notes_.push_back(wait_note(wait, WaitResult::met, now_));
  awaits_first_write_ = false;
}

void ServiceWatch::end(Wait& wait, Instant time) {
  wait.ended = std::min(wait.ended, time);
  conclude(wait);
}

void ServiceWatch::conclude(Wait& wait) {
  if (wait.is_concluded) return;
  const WaitResult result = judge(wait, now_);
  if (result == WaitResult::waiting) return;
  // What is only reported is reported with its whole length.
  if (!wait.has_ended() && (result == WaitResult::not_owed || is_part_of_wider_stall(wait))) return;
  // The faults were held to the end of the limit once. Doing so again would show nothing more.
  if (!wait.has_ended()) may_hold_faults_ = false;
  wait.ended = std::min(wait.ended, now_);
  wait.is_concluded = true;
  const bool is_write = wait.subject.is_whole_cluster() && wait.subject.need == Need::writes;
  const bool is_first_write = is_write && result == WaitResult::met && wait.duty == duty_ && awaits_first_write_;
  if (is_first_write && duty_->kind == Duty::Kind::failover) {
    const auto length = [](const Expectation& one) { return one.ended - one.since; };
    if (!longest_failover_wait_ || length(wait) > length(*longest_failover_wait_)) longest_failover_wait_.emplace(wait);
  } else if (is_first_write) {
    notes_.push_back(wait_note(wait, result, now_));
    awaits_first_write_ = false;
  } else if (wait.duty->kind == Duty::Kind::outage) {
    if (!longest_outage_ || wait.waited(now_) > longest_outage_->waited(now_))
      longest_outage_ = std::make_shared<Wait>(wait);
  } else if (result == WaitResult::broken) {
    breaches_.try_emplace(wait.duty->kind, std::make_shared<Wait>(wait));
  } else if (is_worth_a_note(wait, result)) {
    notes_.push_back(wait_note(wait, result, now_));
  }
}

// Every request is a wait, and nearly all are met at once.
bool ServiceWatch::is_worth_a_note(const Wait& wait, WaitResult result) const {
  const Subject& subject = wait.subject;
  if (result == WaitResult::undecided) return true;
  if (!subject.key.is_null() || subject.need == Need::progress) return false;
  const bool is_write = subject.is_whole_cluster() && subject.need == Need::writes;
  if (result != WaitResult::met) return is_write && wait.ended - wait.since > wait.duty->limit / 3;
  return wait.duty->kind == Duty::Kind::recovery && wait.waited(now_) > seconds(1) && wait.has_each_candidate_failed(2);
}

void ServiceWatch::begin_step(StepWait step) {
  const Duty duty{.kind = Duty::Kind::recovery, .limit = step.limit, .is_promised = true};
  step_ = {{Need::step}, std::make_shared<Duty>(duty), now_ - step.already_waited};
  step_words_ = std::move(step);
}

WaitResult ServiceWatch::judge_step(bool has_happened) {
  if (has_happened && !std::exchange(step_.was_served, true)) step_.ended = now_;
  return judge(step_, now_);
}

void ServiceWatch::end_step(WaitResult result, std::string detail) {
  notes_.push_back({.kind = SystemEvent::Kind::expectation,
                    .time = step_.since,
                    .what = step_words_.property,
                    .line = step_words_.text,
                    .waited = std::min(now_, step_.ended) - step_.since,
                    .detail = std::move(detail),
                    .result = result,
                    .limit = step_words_.limit});
}

void ServiceWatch::distrust(std::string reason, Instant since) {
  if (since >= distrusted_since_) return;
  distrust_ = std::move(reason);
  distrusted_since_ = since;
}

bool ServiceWatch::has_broken() const {
  const auto is_too_long = [this](const WaitPointer& outage) {
    // It may yet turn out to have ended with its last answer.
    const Instant known =
        outage && outage->requests_in_flight == 0 && !outage->has_ended() ? outage->last_answer : now_;
    return outage && outage->waited(known) > outage->duty->limit;
  };
  return !breaches_.empty() || is_too_long(outage_) || is_too_long(longest_outage_);
}

Availability ServiceWatch::availability() const { return {reads_.workers.level(), writes_.workers.level()}; }

std::vector<Value> ServiceWatch::keys_unread_at(const std::string& node) const {
  std::vector<Value> keys;
  for (const auto& [subject, wait] : open_) {
    if (subject.need == Need::reads && subject.node == node && !subject.key.is_null()) keys.push_back(subject.key);
  }
  return keys;
}

std::vector<SystemEvent> ServiceWatch::finish(const History& history) {
  std::vector<WaitPointer> waits;
  if (outage_) waits.push_back(outage_);
  for (const auto& [subject, wait] : std::exchange(open_, {})) waits.push_back(wait);
  for (const auto& [process, request] : std::exchange(requests_, {}))
    std::ranges::copy(request.waits, std::back_inserter(waits));
  for (const WaitPointer& wait : waits) {
    const bool was_waiting = std::exchange(wait->requests_in_flight, 0) > 0;
    end(*wait, was_waiting || wait->has_ended() ? now_ : wait->last_answer);
  }
  if (longest_outage_ && judge(*longest_outage_, now_) == WaitResult::broken) {
    breaches_[Duty::Kind::outage] = longest_outage_;
  } else if (longest_outage_) {
    notes_.push_back(wait_note(*longest_outage_, WaitResult::met, now_));
  }
  const bool is_stall_known = std::ranges::any_of(system_events(history), reports_stuck_nodes);
  for (const auto& [kind, wait] : breaches_) {
    SystemEvent& note = notes_.emplace_back(wait_note(*wait, WaitResult::broken, now_));
    if (wait->waited(distrusted_since_) <= wait->duty->limit) {
      note.result = WaitResult::undecided;
      note.detail += ", but " + distrust_;
    } else if (kind == Duty::Kind::failover && std::ranges::count(wait->duty->nodes, laggard_) > 0) {
      notes_.push_back(lag_behind_failover(*wait, laggard_, now_));
    } else if (kind != Duty::Kind::recovery || !is_stall_known) {
      notes_.push_back(breach_event(*wait, now_));
    }
  }
  return take_notes();
}

}  // namespace faultline::service
