// The faults of one daemon alone: kill (also as a power loss), pause, pressure.
#pragma once

#include "cluster/handler.hpp"
#include "disk_calls.hpp"

namespace faultline::live {

// {"killed":{"n1":4711}}; healed: {"restarted":{"n1":4811}}. A power loss adds what the disks lost, and "with_data":["n1"]
// for those of its nodes that may have written data.
template <>
class Handler<action::Kill> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Kill& asked)
      : FaultHandler(cluster, fault), loss_(asked.loss), hold_(asked.hold) {}

  bool needs_healing() const override { return false; }

  Result<void> check() const override {
    if (loss_ == DiskLoss::keep) return {};
    for (const std::size_t at : cluster_.is_set_up() ? aimed_at() : Indices()) {
      if (auto seen = node(at).disk ? node(at).disk->can_lose(0) : Result<void>(); !seen) return seen;
    }
    if (!cluster_.options.disks.images || hold_ > Duration()) return disks_are_supervised(cluster_, fault_);
    // The kernel decides what is durable, and forgets the rest: there is nothing to draw.
    if (loss_ == DiskLoss::lose_unsynced) return machines_can(Ability::disk_images);
    return Error::bad_input(
        "fault 'kill' with a torn or reordered disk is not available with images: a file system that is "
        "shut down loses what was not synced, and nothing else",
        "use lose_unsynced, or remove mechanism=image");
  }

  Result<Value> apply() override { return loss_ == DiskLoss::keep ? kill() : cut_power(); }

  Result<Value> heal() override {
    const auto back = cluster_.start_those_down(taken_);
    if (!back) return back.error();
    return Value::map({{"restarted", to_value(back.value())}});
  }

 private:
  [[nodiscard]] Indices victims_that_are_up() const {
    Indices up = aimed_at();
    std::erase_if(up, [this](std::size_t at) { return node(at).state() == State::down; });
    return up;
  }

  Result<Value> kill() {
    Fields killed;
    cluster_.await_starts(aimed_at());
    const Indices up = victims_that_are_up();
    const auto outcomes = cluster_.kill_at_once(up);
    for (const std::size_t at : aimed_at()) {
      if (std::ranges::count(up, at) == 0) {
        // A second kill of a node that is down by the nemesis keeps it down until both are healed.
        if (cluster_.is_under("kill", at)) take_down(at);
        skip(at, node(at).why_idle());
      } else if (!outcomes[at]) {
        skip(at, outcomes[at].error().message);
      } else {
        take_down(at);
        killed[name(at)] = node(at).pid();
      }
    }
    return applied(!killed.empty(), {{"killed", to_value(killed)}});
  }

  Result<Value> cut_power() {
    const bool images = cluster_.options.disks.images;
    for (const std::size_t at : aimed_at()) {
      if (node(at).state() == State::down || images) continue;
      if (auto can = node(at).disk->can_lose(node(at).pid()); !can)
        return Error::environment(name(at) + ": " + can.error().message, can.error().remedy);
    }
    Fields killed;
    Failures failures;
    const auto holds = hold_syncs(failures);
    cluster_.await_starts(aimed_at());
    // A fault that is recorded as failed must kill nobody. A node that was down is without power, too.
    for (const std::size_t at : failures.any() ? Indices() : aimed_at()) take_down(at);
    const Indices up = failures.any() ? Indices() : victims_that_are_up();
    const auto outcomes = cluster_.kill_at_once(up);
    for (const std::size_t at : up) {
      if (failures.check(outcomes[at])) killed[name(at)] = node(at).pid();
    }
    Fields value{{"killed", to_value(killed)}};
    for (const auto& [at, rule] : holds) {
      const auto held = node(at).disk->remove(rule);
      if (failures.check(held)) add_count(value, "held_syncs", held.value().count);
    }
    if (failures.any()) return failures.error();
    Rng rng = cluster_.draws_of_next_fault();
    std::vector<Value> with_data;
    for (const std::size_t at : taken_) {
      if (cluster_.may_have_data(at)) with_data.emplace_back(name(at));
      const auto lost = images ? cluster_.machines->shut_down_image(name(at)) : node(at).disk->lose(loss_, rng);
      if (!lost) return cluster_.node_error(at, lost.error().message);
      if (lost.value().pages + lost.value().entries > 0) node(at).has_forgotten = true;
      add_loss(value, lost.value());
      add_files_left(value, cluster_, at);
    }
    value["with_data"] = Value::list(std::move(with_data));
    return to_value(value);
  }

  // Returns after the hold. A sync that began during it is still waiting then, and has made nothing durable.
  std::map<std::size_t, DiskSupervisor::RuleId> hold_syncs(Failures& failures) {
    std::map<std::size_t, DiskSupervisor::RuleId> rules;
    if (hold_ == Duration()) return rules;
    for (const std::size_t at : aimed_at()) {
      const auto added = node(at).disk->add(SlowRule{.latency = hold_ + std::chrono::seconds(1), .only_syncs = true});
      if (failures.check(added, name(at))) rules.emplace(at, added.value());
    }
    cluster_.sleep_unlocked(hold_);
    return rules;
  }

  DiskLoss loss_;
  Duration hold_;
};

// {"paused":{"n1":4711}}; healed: {"resumed":{"n1":4711}}.
template <>
class Handler<action::Pause> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Pause&) : FaultHandler(cluster, fault) {}

  bool needs_healing() const override { return false; }

  Result<Value> apply() override {
    Fields paused;
    for (const std::size_t at : aimed_at()) {
      if (node(at).state() == State::down) {
        skip(at, node(at).why_idle());
      } else if (const auto done = node(at).daemon->pause(); !done) {
        skip(at, done.error().message);
      } else {
        taken_.push_back(at);
        paused[name(at)] = node(at).pid();
      }
    }
    return applied(holds_any(), {{"paused", to_value(paused)}});
  }

  // Not those that another pause holds, or that were killed since.
  Result<Value> heal() override {
    Fields resumed;
    Failures failures;
    for (const std::size_t at : taken_) {
      if (cluster_.is_under("pause", at) || node(at).state() != State::paused) continue;
      if (failures.check(node(at).daemon->resume())) resumed[name(at)] = node(at).pid();
    }
    if (failures.any()) return failures.error();
    return Value::map({{"resumed", to_value(resumed)}});
  }
};

// {"slowed":{"n1":how}}; healed: {"slowed_events":812}.
template <>
class Handler<action::Pressure> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Pressure& asked)
      : FaultHandler(cluster, fault), speed_(asked.speed) {}

  Result<Value> apply() override {
    Fields slowed;
    for (const std::size_t at : aimed_at()) {
      if (cluster_.is_under("pressure", at)) {
        skip(at, "already has a CPU limit");
      } else if (auto pressure = cluster_.machines->press(*node(at).daemon, speed_); !pressure) {
        skip(at, pressure.error().message);
      } else {
        slowed[name(at)] = pressure.value()->describe();
        taken_.push_back(at);
        pressures_.push_back(std::move(pressure).value());
      }
    }
    return applied(holds_any(), {{"slowed", to_value(slowed)}});
  }

  Result<Value> heal() override {
    Fields value;
    for (const auto& pressure : pressures_) {
      add_count(value, "slowed_events", pressure->waits());
      if (auto ended = pressure->end(); !ended) return ended.error();
    }
    return to_value(value);
  }

  void release() override { pressures_.clear(); }
  void daemon_started(std::size_t at) override {
    for (std::size_t i = 0; i < pressures_.size(); ++i) {
      if (taken_[i] == at) (void)pressures_[i]->join().ok();  // if this fails it runs at full speed
    }
  }

 private:
  double speed_;
  std::vector<std::unique_ptr<NodePressure>> pressures_;  // of those taken
};

}  // namespace faultline::live
