// The fault `action`: an administrator's request to one node, which may be killed while it works on it.
//
// A kill is aimed by how long the last such request took. One that was cut short took longer than that, so the estimate
// grows.
#pragma once

#include <future>
#include <thread>

#include <faultline/nemesis.hpp>

#include "cluster/handler.hpp"
#include "history/base/phrases.hpp"
#include "refusals.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {

// {"compact":["n1"]}, or "performed" for an action of a description, and the request's details, with "killed",
// "interrupted", "exits" or "refused"; healed: {"restarted":{"n1":4811}}, with "undone" or "undo_refused".
template <>
class Handler<action::Administer> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, action::Administer asked)
      : FaultHandler(cluster, fault), asked_(std::move(asked)) {}

  Result<void> check() const override {
    if (!cluster_.options.actions.contains(asked_.name))
      return Error::bad_input("this cluster has no action '" + asked_.name + "'",
                              is_built_in_action(asked_.name)
                                  ? "use etcd on this machine, or remove it; raft has compact, defragment and transfer"
                                  : "add it under [actions] in a description, or remove it");
    if (asked_.name == "transfer" && cluster_.options.nodes.size() < 2)
      return Error::bad_input("a leader transfer needs at least two nodes", "raise --nodes");
    return {};
  }

  // The first of the nodes that can take it. Each action begins its search one node further.
  Result<Value> apply() override {
    Indices candidates = aimed_at();
    if (!candidates.empty())
      std::ranges::rotate(candidates, candidates.begin() + cluster_.actions_begun++ % std::ssize(candidates));
    // A leader that is cut off may still claim to lead, but a command for the leader is meant for its successor.
    const auto claims = cluster_.supervisor ? cluster_.supervisor->known_leaders() : std::vector<NodeName>();
    if (!claims.empty() && fault_.parameters.get("target") == Value("primaries"))
      std::ranges::stable_partition(candidates,
                                    [&](std::size_t at) { return cluster_.places[at].name == claims.front(); });
    for (const std::size_t at : candidates) {
      if (node(at).state() != State::running) {
        skip(at, node(at).why_idle());
        continue;
      }
      const auto prepared = prepare(cluster_.places[at]);
      if (prepared) return fence_and_perform(at, prepared.value());
      skip(at, prepared.error().message);
    }
    return applied(false, {});
  }

  Result<Value> heal() override {
    Fields done;
    // Without an undo, only a restart makes sure that the node does not exit after the fault.
    if (exiting_ && !undo_ && node(*exiting_).state() != State::down) {
      if (auto killed = node(*exiting_).daemon->kill(); !killed) return killed.error();
      done["killed"] = Value::map({{name(*exiting_), node(*exiting_).pid()}});
    }
    auto back = cluster_.start_those_down(taken_);
    if (!back) return back.error();
    if (undo_) {
      const Result<void> undone = cluster_.ask_unlocked(undo_);
      undone ? done["undone"] = true : done["undo_refused"] = undone.error().message;
    }
    if (exiting_ && undo_) {
      auto late = cluster_.start_those_down({*exiting_});
      if (!late) return late.error();
      back.value().merge(late.value());
      if (cluster_.supervisor && node(*exiting_).state() != State::down) cluster_.supervisor->readmit(*exiting_);
    }
    done["restarted"] = to_value(back.value());
    return to_value(done);
  }

  bool needs_healing() const override { return static_cast<bool>(undo_); }

 private:
  Result<PreparedAction> prepare(const NodePlace& place) {
    Result<PreparedAction> prepared = Error::environment("cannot enter the client network");
    cluster_.wait_unlocked([&, known = place] {
      cluster_.visit({known.index}, [&](std::size_t) {
        prepared = cluster_.options.actions.at(asked_.name)(known, cluster_.options.attempt_limit);
      });
    });
    return prepared;
  }

  Result<Value> fence_and_perform(std::size_t at, const PreparedAction& action) {
    Fields killed;
    if (!action.stops.empty()) {
      const std::size_t fenced = cluster_.index_of(action.stops);
      cluster_.await_starts({fenced});
      if (node(fenced).state() != State::down) {
        if (auto stopped = node(fenced).daemon->kill(); !stopped) return stopped.error();
        killed[action.stops] = node(fenced).pid();
      }
      take_down(fenced);
    }
    undo_ = action.undo;
    if (action.exits) {
      exiting_ = at;
      if (cluster_.supervisor) cluster_.supervisor->dismiss(at);
      take_down(at);
    }
    return applied(true, perform(at, action, std::move(killed)));
  }

  Fields perform(std::size_t at, const PreparedAction& action, Fields killed) {
    Fields done;
    for (const auto& [field, value] : action.details.as_map()) done[std::string(field.as_text())] = value;
    const auto began = Steady::now();
    Duration took{};
    auto reply = std::async(std::launch::async, [&] {
      Result<void> sent = cluster_.network->enter();
      if (sent) sent = action.send(std::chrono::seconds(3));
      took = Steady::now() - began;
      return sent;
    });
    Duration& usual = cluster_.action_times.try_emplace(asked_.name, std::chrono::milliseconds(50)).first->second;
    bool has_answered_before_kill = false;
    if (asked_.interrupt) {
      const auto moment = began + std::chrono::duration_cast<Duration>(usual * *asked_.interrupt);
      cluster_.wait_unlocked([&] { std::this_thread::sleep_until(moment); });
      cluster_.await_starts({at});
      has_answered_before_kill = reply.wait_for(Duration()) == std::future_status::ready;
      if (node(at).daemon->kill()) {
        take_down(at);
        killed[name(at)] = node(at).pid();
      }
    }
    if (!killed.empty()) done["killed"] = to_value(killed);
    cluster_.wait_unlocked([&] { reply.wait(); });
    const Result<void> sent = reply.get();
    const bool was_interrupted = killed.contains(name(at)) && !has_answered_before_kill;
    // A node that exits on the spot sends no answer.
    const bool has_exited = action.exits && !sent && !was_interrupted && exits_soon(at);
    if (action.exits && (sent || has_exited)) done["exits"] = Value::list({Value(name(at))});
    if (action.exits && !sent && !has_exited && !killed.contains(name(at))) watch_again(at);
    if (sent || was_interrupted || has_exited)
      done[is_built_in_action(asked_.name) ? asked_.name : "performed"] = Value::list({Value(name(at))});
    if (sent) {
      usual = took;
    } else if (was_interrupted) {
      done["interrupted"] = Value::list({Value(name(at))});
      usual = std::min<Duration>(usual * 23 / 20, std::chrono::seconds(2));
    } else if (!has_exited) {
      done["refused"] = without_nuls(sent.error().message);
      if (says_request_is_unknown(sent.error().message)) done[unknown_request_field] = true;
    }
    return done;
  }

  // The action has failed, so an exit of its node would be a crash.
  void watch_again(std::size_t at) {
    exiting_.reset();
    std::erase(taken_, at);
    node(at).kept_down_by.erase(this);
    if (cluster_.supervisor) cluster_.supervisor->readmit(at);
  }

  bool exits_soon(std::size_t at) {
    const auto deadline = Steady::now() + std::chrono::milliseconds(200);
    while (node(at).state() != State::down && Steady::now() < deadline)
      cluster_.wait_unlocked([] { std::this_thread::sleep_for(std::chrono::milliseconds(10)); });
    return node(at).state() == State::down;
  }

  action::Administer asked_;
  std::optional<std::size_t> exiting_;  // the node that was asked to exit
  std::function<Result<void>()> undo_;
};

}  // namespace faultline::live
