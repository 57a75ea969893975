// The actions `learner` and `force-new-cluster`, and the preparation of an upgrade: what an operator does in several
// steps. The system's part of each is in Procedures.
#pragma once

#include <csignal>

#include "cluster/handler.hpp"
#include "refusals.hpp"

namespace faultline::live {

// Waits until the system lets its daemons be replaced by this version. No daemon has been touched after an error.
inline Result<void> prepare_version(Cluster& cluster, std::size_t version) {
  // A cluster that has only just lost a fault needs a moment. One that stays unhealthy is not waited for.
  constexpr Duration unhealthy_limit = std::chrono::seconds(4), whole_limit = std::chrono::seconds(20);
  const auto& prepare = cluster.options.procedures.prepare_version;
  if (!prepare) return {};
  const auto began = Steady::now();
  for (auto last_healthy = began; !cluster.stopping && Steady::now() - began < whole_limit;) {
    std::vector<NodePlace> members = cluster.places;
    std::erase_if(members, [&](const NodePlace& place) { return cluster.nodes[place.index].is_new; });
    const VersionChange change{.from = cluster.version, .to = version};
    Result<bool> is_ready = Error::environment("cannot enter the client network");
    cluster.visit_unlocked({0},
                           [&](std::size_t) { is_ready = prepare(change, members, cluster.options.attempt_limit); });
    if (is_ready && is_ready.value()) return {};
    if (is_ready) {
      last_healthy = Steady::now();
    } else if (is_ready.error().kind == ErrorKind::bad_input || Steady::now() - last_healthy > unhealthy_limit) {
      return is_ready.error();
    }
    cluster.sleep_unlocked(std::chrono::milliseconds(200));
  }
  return Error::environment("the cluster did not become ready for the change of version");
}

// Adds a spare node without a vote: {"learner":["n4"]}, or {"refused":why}. It outlasts the fault, and leaves only when
// another node has to join.
class LearnerHandler final : public FaultHandler {
 public:
  using FaultHandler::FaultHandler;

  bool is_procedure() const override { return true; }

  bool needs_healing() const override { return false; }

  Result<Value> apply() override {
    // A growing membership takes the first spare.
    const std::size_t spare = cluster_.nodes.size() - 1;
    if (spare < cluster_.options.nodes.size() || node(spare).standing == Standing::member)
      return Error::environment("no spare node is left to be added");
    const auto refusal = cluster_.bring_in(spare, 2 * membership_step_limit, /*stays_learner=*/true);
    if (!refusal) return refusal.error();
    if (const auto& why = refusal.value())
      return Value::map({{"refused", *why}, {unknown_request_field, says_request_is_unknown(*why)}});
    return Value::map({{"learner", Value::list({Value(name(spare))})}});
  }

  Result<Value> heal() override { return Value::map({}); }
};

// Restarts one member as a cluster of its own, and wipes the others: {"force-new-cluster":["n1"]}. They join again when
// the fault is healed: {"returned":["n2","n3"]}, with {"refused":{"n3":why}}.
//
// Such a recovery may lose whatever the survivor did not know to be committed. So the clients are held first, then the
// survivor catches up, and then it is stopped cleanly. Nothing that a client has seen may be missing afterwards.
class ForceNewClusterHandler final : public FaultHandler {
 public:
  using FaultHandler::FaultHandler;

  bool needs_healing() const override { return false; }

  Result<void> check() const override {
    if (cluster_.options.nodes.size() > 1) return {};
    return Error::bad_input("a recovery from one member needs at least two nodes", "raise --nodes");
  }

  bool is_procedure() const override { return true; }

  Result<Value> apply() override {
    const ExclusiveStep step(cluster_);  // a fault inside this step could make it lose writes
    procedures().hold_clients(true);
    auto done = recover_from_first_sound_node();
    procedures().hold_clients(false);
    return done;
  }

  Result<Value> heal() override {
    std::vector<Value> returned;
    Fields value;
    for (const std::size_t at : taken_) {
      if (node(at).standing == Standing::member || cluster_.is_under("membership", at)) continue;
      const auto refusal = cluster_.bring_in(at, 2 * membership_step_limit);
      if (!refusal) return refusal.error();
      if (refusal.value()) {
        value["refused"] = Value::map({{name(at), *refusal.value()}});
        break;
      }
      returned.emplace_back(name(at));
    }
    value["returned"] = Value::list(std::move(returned));
    return to_value(value);
  }

 private:
  [[nodiscard]] const Procedures& procedures() const { return cluster_.options.procedures; }

  Result<void> ask(const Procedures::Step& step, std::size_t at) {
    Result<void> done = Error::environment("cannot enter the client network");
    cluster_.visit_unlocked({at},
                            [&](std::size_t) { done = step(cluster_.places[at], 3 * cluster_.options.attempt_limit); });
    return done;
  }

  Result<Value> recover_from_first_sound_node() {
    for (const std::size_t at : aimed_at()) {
      if (const auto stopped = stop_when_caught_up(at); !stopped) {
        skip(at, stopped.error().message);
        continue;
      }
      if (auto wiped = wipe_all_but(at); !wiped) return wiped.error();
      if (auto started = start_alone(at); !started) return started.error();
      // Some releases keep a learner in the configuration, which would keep the others from joining.
      if (const std::size_t last = cluster_.nodes.size() - 1; node(last).standing == Standing::in_doubt) {
        if (auto out = cluster_.take_out(last, membership_step_limit); !out) return out.error();
      }
      return applied(true, {{"force-new-cluster", Value::list({Value(name(at))})}});
    }
    return applied(false, {});
  }

  Result<void> stop_when_caught_up(std::size_t at) {
    if (node(at).standing != Standing::member) return Error::environment("is not a member now");
    if (node(at).state() != State::running) return Error::environment(node(at).why_idle());
    if (node(at).has_suffered || node(at).has_rotten || cluster_.is_under("crash_point", at))
      return Error::environment("has a faulty disk");
    // Alone, it would take its own version for the cluster's, and the others could not join with theirs.
    if (cluster_.places[at].version != cluster_.version) return Error::environment("has yet to change its version");
    if (auto current = ask(procedures().catch_up, at); !current) return current;
    if (auto stopped = cluster_.stop_daemon(at, std::chrono::seconds(15)); !stopped) return stopped;
    const std::string end = node(at).daemon->end();
    if (end.starts_with(end_by_signal(SIGTERM)) || end == end_with_status(0)) return {};
    if (auto started = cluster_.start_those_down({at}); !started) return started.error();
    return Error::environment("did not stop cleanly: " + end);
  }

  Result<void> wipe_all_but(std::size_t survivor) {
    Indices others;
    for (std::size_t at = 0; at < cluster_.nodes.size(); ++at) {
      if (at != survivor && node(at).standing != Standing::outside) others.push_back(at);
    }
    // All are killed first, so that they have no time to elect a leader whose term the survivor would use again.
    for (const std::size_t at : others) {
      if (auto killed = node(at).daemon->kill(); !killed) return killed;
    }
    for (const std::size_t at : others) {
      node(at).standing = Standing::in_doubt;
      if (at < cluster_.options.nodes.size()) taken_.push_back(at);
      if (auto emptied = cluster_.empty_data(at); !emptied) return emptied;
    }
    return {};
  }

  Result<void> start_alone(std::size_t at) {
    cluster_.places[at].forces_new_cluster = true;
    const auto started = cluster_.start_those_down({at});
    cluster_.places[at].forces_new_cluster = false;
    if (!started) return started.error();
    const auto ready = cluster_.wait_until_ready({at});
    return ready ? ask(procedures().forced_new_cluster, at) : ready;
  }
};

// Returns null unless the fault is one of these actions, and the system supports it.
inline std::unique_ptr<FaultHandler> procedure_handler(Cluster& cluster, const Fault& fault) {
  if (fault.kind != "action") return nullptr;
  const Procedures& procedures = cluster.options.procedures;
  const Value& name = fault.parameters.get("name");
  if (name == Value("learner") && procedures.learner_ready) return std::make_unique<LearnerHandler>(cluster, fault);
  if (name == Value("force-new-cluster") && procedures.hold_clients)
    return std::make_unique<ForceNewClusterHandler>(cluster, fault);
  return nullptr;
}

}  // namespace faultline::live
