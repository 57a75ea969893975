// The faults `restart` and `upgrade`: daemons are stopped as an administrator does it (SIGTERM, and SIGKILL after a
// grace) and started again, each once the one before is ready; an upgrade starts another version of the daemon.
//
// A whole round is one call of apply(), as the next step depends on the one before; other faults can land inside it. A node that does not
// come back ends the round: the others stay as they are, and heal() starts it again. Mixed versions end by going on: heal() brings every node to the version asked for
// last.
#pragma once

#include "cluster/handler.hpp"
#include "procedures.hpp"

namespace faultline::live {

class RoundHandler : public FaultHandler {
 public:
  bool is_procedure() const override { return true; }
  bool needs_healing() const override { return false; }

 protected:
  RoundHandler(Cluster& cluster, const Fault& fault, const action::Restart& asked)
      : FaultHandler(cluster, fault), asked_(asked) {}

  // Returns whether the round may continue: the node is ready, or another fault has taken it down meanwhile.
  Result<bool> restart(std::size_t at, std::size_t version) {
    keep_down(at);
    const auto stopped = cluster_.stop_daemon(at, asked_.grace.value_or(cluster_.options.stop_grace));
    if (stopped) cluster_.sleep_unlocked(asked_.down);
    let_nodes_start();
    if (!stopped) return stopped.error();
    cluster_.places[at].version = version;
    if (auto started = cluster_.start_those_down({at}); !started) return started.error();
    const auto is_ready = cluster_.wait_unless_disturbed(at);
    if (!is_ready) return is_ready;
    return is_ready.value() || node(at).state() == State::down;
  }

  // Restarts the node unless an earlier one has ended the round. Returns whether it did.
  Result<bool> take_turn(std::size_t at, std::size_t version) {
    if (!unready_.empty()) {
      skip(at, unready_ + " was not ready again while another fault was in force");
      return false;
    }
    const pid_t stopped = node(at).pid();
    const auto continues = restart(at, version);
    if (!continues) return continues;
    if (!continues.value()) unready_ = name(at);
    const bool has_started = node(at).pid() != stopped;
    if (!has_started) skip(at, "was stopped, and another fault keeps it down");
    return has_started;
  }

  // Starts whoever did not come back.
  Result<Fields> start_missing() {
    auto back = cluster_.start_those_down(taken_);
    if (!back || back.value().empty()) return back;
    return Fields{{"restarted", to_value(back.value())}};
  }

 private:
  action::Restart asked_;
  NodeName unready_;
};

// {"restarted":{"n1":4811}}.
template <>
class Handler<action::Restart> final : public RoundHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Restart& asked) : RoundHandler(cluster, fault, asked) {}

  Result<Value> apply() override {
    taken_ = aimed_at();
    Fields done;
    for (const std::size_t at : taken_) {
      if (!is_running_member(at)) continue;
      const auto restarted = take_turn(at, cluster_.places[at].version);
      if (!restarted) return restarted.error();
      if (restarted.value()) done[name(at)] = node(at).pid();
    }
    return applied(!done.empty(), {{"restarted", to_value(done)}});
  }

  Result<Value> heal() override {
    const auto value = start_missing();
    if (!value) return value.error();
    return to_value(value.value());
  }
};

// {"upgraded":{"n1":"/usr/bin/etcd"},"change":{"from":"3.6.18","to":"3.7.5","downgrade":false}}: what runs there now.
template <>
class Handler<action::Upgrade> final : public RoundHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Upgrade& asked)
      : RoundHandler(cluster, fault, asked.restart), to_(asked.to) {}

  Result<void> check() const override {
    if (auto can = machines_can(Ability::upgrades); !can) return can;
    const std::size_t versions = cluster_.options.versions;
    if (versions < 2) {
      return Error::bad_input("fault 'upgrade' is not available: there is only one version of the daemon",
                              "name others with --upgrade-to, or use rolling");
    }
    const auto& can_reach = cluster_.options.procedures.can_reach_version;
    if (to_ <= versions) return can_reach ? can_reach(to_ - 1) : Result<void>();
    return Error::bad_input("fault 'upgrade': there is no version " + std::to_string(to_) + " of the daemon",
                            "known: 1 to " + std::to_string(versions));
  }

  Result<Value> apply() override {
    if (auto prepared = prepare_version(cluster_, to_ - 1); !prepared) return prepared.error();
    cluster_.version = to_ - 1;
    taken_ = aimed_at();
    Fields done;
    for (const std::size_t at : taken_) {
      if (!is_running_member(at)) continue;
      if (cluster_.places[at].version == cluster_.version) {
        skip(at, "already runs this version");
        continue;
      }
      note_change(at);
      const auto restarted = take_turn(at, cluster_.version);
      if (!restarted) return restarted.error();
      if (restarted.value()) done[name(at)] = cluster_.machines->program_of(*node(at).daemon);
    }
    return applied(!done.empty(), {{"upgraded", to_value(done)}, {"change", change_}});
  }

  Result<Value> heal() override {
    auto value = start_missing();
    if (!value) return value.error();
    Fields done;
    for (std::size_t at = 0; at < cluster_.nodes.size(); ++at) {
      if (node(at).standing != Standing::member && !cluster_.places[at].is_learner) continue;
      if (cluster_.places[at].version == cluster_.version || node(at).state() != State::running) continue;
      note_change(at);
      if (auto back = restart(at, cluster_.version); !back) return back.error();
      done[name(at)] = cluster_.machines->program_of(*node(at).daemon);
    }
    value.value()["upgraded"] = to_value(done);
    if (!done.empty()) value.value()["change"] = change_;
    return to_value(value.value());
  }

 private:
  // REQUIRES: the node still has its old version.
  void note_change(std::size_t at) {
    const VersionChange change{cluster_.places[at].version, cluster_.version};
    const auto& name_change = cluster_.options.procedures.name_change;
    const NamedChange by_numbers{fmt::format("version {}", change.from + 1), fmt::format("version {}", change.to + 1),
                                 change.to < change.from};
    const NamedChange named = name_change ? name_change(change).value_or(by_numbers) : by_numbers;
    change_ = Value::map({{"from", named.from}, {"to", named.to}, {"downgrade", named.is_downgrade}});
  }

  std::uint64_t to_;
  Value change_;
};

}  // namespace faultline::live
