// FakeCluster: a replicated store without processes, on a virtual clock. It is a world for the real run loop, and knows
// by its own bookkeeping whether it has broken a promise, and when it could serve.
#pragma once

#include <faultline/nemesis.hpp>
#include <faultline/schedule.hpp>
#include <faultline/world.hpp>

#include <algorithm>
#include <map>

#include "nemesis/node_view.hpp"
#include "workloads/addressed.hpp"

namespace faultline::runner {

struct FakeStore {
  enum class Style : std::uint8_t { forwards, refuses, hints };
  enum class Flaw : std::uint8_t { absent, no_leader, stays_behind, refuses_keys, forgets, serves_nothing, no_status };

  Style style = Style::forwards;
  bool has_role = true, has_term = true, has_position = true;
  bool hangs = false;  // instead of refusing what it cannot serve
  Duration election = std::chrono::milliseconds(200);
  Flaw flaw = Flaw::absent;
  Duration flaw_at = {};
  bool is_flaw_for_good = true;  // otherwise it lasts for twice its limit
  std::size_t loses_every = 0;  // Every so many writes hang for a long time, although the cluster serves. 0: none does.
  bool samples_status = false;  // It reports each change of a role, as a status probe does.
};

// A time without a leader that has a majority.
struct FakeLapse {
  Instant from, to = never;
  bool has_elected = false;  // it ended with an election, while the former leader was still away
  std::size_t cause = 0;     // the position of the fault that began it, among all that were applied
};

class FakeCluster final : public World, public FaultPort {
 public:
  using Flaw = FakeStore::Flaw;
  static constexpr Duration failover_limit = std::chrono::seconds(3), recovery_limit = std::chrono::seconds(4);
  static constexpr Duration timeout = std::chrono::milliseconds(500), tick = std::chrono::milliseconds(10);

  explicit FakeCluster(const FakeStore& store) : store_(store) {}

  // Whether a flaw has kept it from something that it owed for longer than the limit, or for good.
  [[nodiscard]] bool has_broken_promise() const { return has_broken_promise_; }
  [[nodiscard]] const std::vector<FakeLapse>& lapses() const { return lapses_; }
  [[nodiscard]] const std::vector<Instant>& acknowledged_writes() const { return acknowledged_writes_; }
  [[nodiscard]] std::size_t elections() const { return static_cast<std::size_t>(term_ - 1); }
  [[nodiscard]] std::size_t applied_faults() const { return applied_faults_; }
  std::vector<SystemEvent> take_events() { return std::exchange(events_, {}); }

  [[nodiscard]] Instant now() const override { return now_; }
  void dispatch(const Event& invocation) override {
    if (invocation.process != nemesis_process) return serve(invocation);
    // A live cluster compares its replicas at both.
    const bool compares = invocation.f == await_replicas_f || invocation.f == "heal-all";
    const Event completion = nemesis_.perform(invocation, *this);
    if (compares) {
      comparison_ = {completion, now_};
    } else {
      due_.emplace(now_ + tick, completion);
    }
  }
  std::optional<Event> next_completion(Instant until) override {
    while (due_.empty() || due_.begin()->first > now_) {
      if (now_ >= until) return std::nullopt;
      now_ += tick;
      elect_and_replicate();
      keep_books();
      sample_status();
      compare_replicas();
    }
    Event completion = std::move(due_.extract(due_.begin()).mapped());
    completion.time = now_;
    return completion;
  }

  [[nodiscard]] std::vector<NodeName> nodes() const override { return names_; }
  std::vector<NodeName> primaries() override { return is_led() ? Nodes{names_[leader_]} : Nodes(); }
  [[nodiscard]] Result<void> supports(const Fault& /*fault*/) const override { return {}; }
  Result<Value> apply(const Fault& fault) override {
    faults_.push_back(fault);
    ++applied_faults_;
    follow_faults();
    return Value::map({{"killed", 1}, {"paused", 1}, {"io_errors", 1}});
  }
  Result<Value> heal(const Fault& fault) override {
    if (const auto found = std::ranges::find(faults_, fault); found != faults_.end()) faults_.erase(found);
    follow_faults();
    // A live partition, too, counts its packets only when it ends.
    return Value::map({{"dropped_packets", 1}});
  }
  Result<Value> heal_all() override { return Value::map({}); }

  [[nodiscard]] std::vector<NodeView> views() const {
    std::vector<NodeView> all;
    for (std::size_t n = 0; n < names_.size(); ++n) {
      all.push_back({.name = names_[n], .is_up = !replicas_[n].is_killed, .sampled = now_});
      if (replicas_[n].is_stopped || (suffers(Flaw::no_status) && n == flawed_)) continue;
      NodeStatus status;
      if (store_.has_role) status.role = n == leader_ && is_led() ? "leader" : "follower";
      if (store_.has_term) status.term = term_;
      if (store_.has_position) status.applied = replicas_[n].applied;
      if (status != NodeStatus()) all.back().status = status;
    }
    return all;
  }

 private:
  struct Replica {
    std::int64_t applied = 0;
    bool is_killed = false, is_stopped = false, is_away = false;
  };

  void follow_faults() {
    for (std::size_t n = 0; n < names_.size(); ++n) {
      Replica replica{replicas_[n].applied};
      for (const Fault& fault : faults_) {
        const bool is_named = std::ranges::count(fault.nodes, names_[n]) > 0;
        const bool is_cut_off = fault.grudge.contains(names_[n]) && fault.grudge.at(names_[n]).size() > 1;
        replica.is_killed = replica.is_killed || (is_named && fault.kind == "kill");
        replica.is_stopped = replica.is_stopped || replica.is_killed || (is_named && fault.kind == "pause");
        replica.is_away = replica.is_away || replica.is_stopped || is_cut_off;
      }
      replicas_[n] = replica;
    }
    unchanged_since_ = now_;
  }

  [[nodiscard]] bool has_quorum() const { return std::ranges::count(replicas_, true, &Replica::is_away) < 2; }
  [[nodiscard]] bool is_led() const { return has_quorum() && !replicas_[leader_].is_away; }
  [[nodiscard]] bool suffers(Flaw flaw) const {
    const bool is_over = !store_.is_flaw_for_good && now_ >= Instant(store_.flaw_at + 2 * recovery_limit);
    return store_.flaw == flaw && now_ >= Instant(store_.flaw_at) && !is_over;
  }
  [[nodiscard]] bool is_stuck(std::size_t n) const { return suffers(Flaw::stays_behind) && n == flawed_; }

  // A leader that returns in time stays in office, so the end of a fault hides that no other could be elected.
  void elect_and_replicate() {
    if (now_ < Instant(store_.flaw_at)) flawed_ = (leader_ + 1) % names_.size();
    if (is_led() || !has_quorum()) last_heartbeat_ = now_;
    for (std::size_t n = 0; n < names_.size(); ++n) {
      if (replicas_[n].is_away || is_stuck(n)) continue;
      if (is_led()) replicas_[n].applied = index_;
      if (now_ - last_heartbeat_ < store_.election || suffers(Flaw::no_leader)) continue;
      if (!lapses_.empty()) lapses_.back().has_elected = true;
      leader_ = n;
      last_heartbeat_ = now_;
      ++term_;
    }
  }

  [[nodiscard]] bool shows_lag() const {
    return store_.has_role && store_.has_position && is_led() && is_stuck(flawed_) &&
           replicas_[flawed_].applied < index_;
  }

  void sample_status() {
    if (!store_.samples_status) return;
    for (const NodeView& view : views()) {
      if (!view.status) continue;
      const NodeStatus status{.role = view.status->role, .term = view.status->term};
      if (std::exchange(sampled_[view.name], status) != status)
        events_.push_back({.kind = SystemEvent::Kind::status, .nodes = {view.name}, .time = now_, .status = status});
    }
  }

  void keep_books() {
    const bool was_led = lapses_.empty() || lapses_.back().to != never;
    if (was_led && !is_led()) lapses_.push_back({.from = unchanged_since_, .cause = applied_faults_ - 1});
    if (!was_led && is_led()) lapses_.back().to = now_;
    const bool is_ailing = suffers(Flaw::serves_nothing) || suffers(Flaw::refuses_keys) || shows_lag();
    if (!is_ailing || !faults_.empty()) healthy_at_ = now_;
    const bool has_outlasted_limit = now_ - healthy_at_ >= 2 * recovery_limit - 2 * tick;
    // It would never elect. Whoever has taken its leader away for this long has seen that, and must wait for the rest.
    const bool lacks_only_leader =
        faults_.size() == 1 && has_quorum() && !is_led() && faults_.front().kind != "partition";
    const bool will_never_elect = store_.is_flaw_for_good && suffers(Flaw::no_leader) && lacks_only_leader &&
                                  now_ - std::max(unchanged_since_, last_heartbeat_) >= failover_limit / 2;
    has_broken_promise_ = has_broken_promise_ || has_outlasted_limit || will_never_elect;
  }

  void compare_replicas() {
    if (!comparison_ || (shows_lag() && now_ - comparison_->second < recovery_limit)) return;
    Event completion = std::move(comparison_->first);
    comparison_.reset();
    if (shows_lag()) {
      has_broken_promise_ = true;
      events_.push_back(
          {.kind = SystemEvent::Kind::diverged, .nodes = {names_[flawed_]}, .time = now_, .what = "never caught up"});
      if (completion.f == await_replicas_f) completion.value = Value::map({{"behind", Value::list({names_[flawed_]})}});
    }
    due_.emplace(now_, completion);
  }

  // Of the workload's first key and of a third of the episodes' keys; never of a probe.
  static bool is_flawed_key(const Value& key) { return key.as_text().front() == 'r' && key.as_text().back() % 3 == 0; }

  void serve(Event event) {
    const auto worker = static_cast<std::size_t>(event.process) % (2 * names_.size());
    const bool follows_hints = store_.style == FakeStore::Style::hints && !is_addressed(event);
    std::size_t node = worker % names_.size();
    if (is_addressed(event)) node = addressed_client_of(event.process) % names_.size();
    if (follows_hints && hints_.contains(worker)) node = hints_.extract(worker).mapped();
    event = event.with("node", names_[node]);
    const bool is_reached = !replicas_[node].is_away && is_led();
    if (follows_hints && is_reached) hints_[worker] = leader_;
    if (is_reached && node != leader_ && store_.style != FakeStore::Style::forwards) return refuse(event, false);
    if (!is_reached) return refuse(event, store_.hangs || (replicas_[node].is_stopped && !replicas_[node].is_killed));
    if (suffers(Flaw::serves_nothing) || (suffers(Flaw::refuses_keys) && is_flawed_key(event.key))) {
      if (store_.is_flaw_for_good && data_.contains(event.key)) has_broken_promise_ = true;
      if (follows_hints) hints_.erase(worker);
      return refuse(event, store_.hangs);
    }
    if (event.f != "read" && store_.loses_every > 0 && ++writes_ % store_.loses_every == 0) {
      event.type = EventType::info;
      due_.emplace(now_ + 8 * timeout, event.with("error", "timeout"));
      return;
    }
    if (event.f != "read") {
      acknowledged_writes_.push_back(now_ + tick);
      data_[event.key] = {event.value, now_};
      ++index_;
    } else if (data_.contains(event.key)) {
      const bool is_forgotten = suffers(Flaw::forgets) && now_ - data_.at(event.key).second > timeout;
      if (!is_forgotten) event.value = data_.at(event.key).first;
      has_broken_promise_ = has_broken_promise_ || (is_forgotten && event.key.as_text().front() == 'r');
    }
    event.type = EventType::ok;
    due_.emplace(now_ + tick, std::move(event));
  }

  void refuse(Event event, bool times_out) {
    event.type = times_out && event.f != "read" ? EventType::info : EventType::fail;
    due_.emplace(now_ + (times_out ? timeout : tick), event.with("error", times_out ? "timeout" : "unavailable"));
  }

  const FakeStore store_;
  const Nodes names_{"n1", "n2", "n3"};
  NemesisProcess nemesis_{Rng(1)};
  Instant now_{}, last_heartbeat_{}, unchanged_since_{}, healthy_at_{};
  std::multimap<Instant, Event> due_;
  std::optional<std::pair<Event, Instant>> comparison_;
  std::vector<SystemEvent> events_;
  std::vector<Fault> faults_;
  std::vector<Replica> replicas_{3};
  std::size_t leader_ = 1, flawed_ = 2;
  std::int64_t index_ = 0, term_ = 1;
  std::map<Value, std::pair<Value, Instant>> data_;
  std::map<std::size_t, std::size_t> hints_;  // by worker
  bool has_broken_promise_ = false;
  std::vector<FakeLapse> lapses_;
  std::vector<Instant> acknowledged_writes_;
  std::map<NodeName, NodeStatus> sampled_;
  std::size_t applied_faults_ = 0, writes_ = 0;
};

}  // namespace faultline::runner
