// The faults that need a system whose members can be changed while it runs: membership, wipe.
#pragma once

#include "cluster/handler.hpp"
#include "refusals.hpp"

namespace faultline::live {

// {"removed":["n1"]} or {"added":["n4"]}; healed: {"returned":["n1"]} or {"left":["n4"]}. Either with {"refused":{"n1":why}}.
// Requested once: {"requested":["n1"]}, with {"unconfirmed":why}. Healing undoes it by the usual steps.
// A non-voter stays until another node has to join.
template <>
class Handler<action::Membership> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Membership& asked)
      : FaultHandler(cluster, fault),
        grows_(asked.grows),
        keeps_running_(asked.keeps_running),
        once_(asked.once),
        non_voter_(asked.non_voter),
        promotes_(asked.promotes),
        contact_(asked.contact) {}

  bool needs_healing() const override { return false; }

  Result<void> check() const override {
    if (cluster_.options.membership) return machines_can(Ability::joining);
    return Error::bad_input(
        "fault 'membership' is not available: this target's members cannot be changed while it runs",
        "use partition, packet, clog, kill, pause or clock");
  }

  // A request to a named contact is meant to overlap the one before it.
  bool is_procedure() const override { return contact_.empty() || is_applied; }

  Result<Value> apply() override {
    if (promotes_) return promote(cluster_.nodes.size() - 1);
    if (once_ && !is_running_member(aimed_at().front())) return applied(false, {});
    if (!once_ || !grows_) taken_ = aimed_at();
    for (std::size_t at = cluster_.options.nodes.size(); grows_ && taken_.empty() && at < cluster_.nodes.size(); ++at) {
      if (node(at).standing == Standing::outside) taken_.push_back(at);
    }
    // The cluster looks for its non-voter in the last place.
    if (non_voter_ && !taken_.empty()) taken_ = {cluster_.nodes.size() - 1};
    if (taken_.empty()) return Error::environment("no spare node is left to be added");
    if (once_) return request_once(contact_.empty() ? aimed_at().front() : cluster_.index_of(contact_));
    return move_taken(grows_, grows_ ? "added" : "removed");
  }

  Result<Value> heal() override {
    std::erase_if(taken_, [this](std::size_t at) {
      return cluster_.places[at].is_learner || cluster_.is_under("membership", at);
    });
    return move_taken(!grows_, grows_ ? "left" : "returned");
  }

 private:
  Result<Value> promote(std::size_t at) {
    if (!cluster_.places[at].is_learner) return Error::environment("there is no member without a vote");
    taken_ = {at};
    if (const Refusal refusal = cluster_.promote(at, membership_step_limit))
      return Value::map({{"added", Value::list({})}, {"refused", Value::map({{name(at), *refusal}})}});
    return Value::map({{"added", Value::list({Value(name(at))})}});
  }

  Value request_once(std::size_t contact) {
    taken_.resize(1);
    Fields value{{"requested", Value::list({Value(name(contact))})}};
    if (const Refusal refusal = cluster_.request_once(contact, taken_.front(), grows_)) value["unconfirmed"] = *refusal;
    return to_value(value);
  }

  Result<Value> move_taken(bool in, const char* counter) {
    std::vector<Value> moved;
    Fields refused;
    for (const std::size_t at : taken_) {
      const auto done = in ? cluster_.bring_in(at, membership_step_limit, non_voter_)
                           : cluster_.take_out(at, membership_step_limit, keeps_running_);
      if (!done) return done.error();
      done.value() ? void(refused[name(at)] = *done.value()) : void(moved.emplace_back(name(at)));
    }
    Fields value{{counter, Value::list(std::move(moved))}};
    if (!refused.empty()) value["refused"] = to_value(refused);
    const auto is_unknown = [](const auto& refusal) { return says_request_is_unknown(refusal.second.as_text()); };
    if (std::ranges::any_of(refused, is_unknown)) value[unknown_request_field] = true;
    return to_value(value);
  }

  bool grows_, keeps_running_, once_, non_voter_, promotes_;
  NodeName contact_;
};

// The daemon is killed and its data removed. What it had promised is forgotten, so nobody may start it as the member it was: it is in
// doubt until it is healed, which takes it out of the configuration and in again. A majority keeps its data, or nobody could do that.
// {"wiped":{"n1":4711}}; healed: {"returned":["n1"]}.
template <>
class Handler<action::Wipe> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Wipe&) : FaultHandler(cluster, fault) {}

  bool needs_healing() const override { return false; }

  Result<void> check() const override {
    if (cluster_.options.membership) return machines_can(Ability::joining);
    return Error::bad_input(
        "fault 'wipe' is not available: this target cannot add a member again that has lost its data",
        "use partition, kill, pause or clock");
  }

  bool is_procedure() const override { return true; }

  Result<Value> apply() override {
    cluster_.await_starts(aimed_at());
    std::size_t configured = 0;
    for (const ClusterNode& each : cluster_.nodes) configured += each.standing != Standing::outside;
    Fields wiped;
    for (const std::size_t at : aimed_at()) {
      if (node(at).standing != Standing::member) {
        skip(at, "is not a member now");
      } else if (cluster_.members().size() - 1 <= configured / 2 || !cluster_.may_rot(at)) {
        skip(at, "a majority must keep its data");
      } else if (const auto done = wipe(at); !done) {
        skip(at, done.error().message);
      } else {
        wiped[name(at)] = node(at).pid();
      }
    }
    return applied(!wiped.empty(), {{"wiped", to_value(wiped)}});
  }

  Result<Value> heal() override {
    std::vector<Value> returned;
    Fields value;
    for (const std::size_t at : taken_) {
      if (node(at).standing == Standing::member || cluster_.is_under("membership", at)) continue;
      const auto done = cluster_.bring_in(at, membership_step_limit);
      if (!done) return done.error();
      done.value() ? void(value["refused"] = Value::map({{name(at), *done.value()}}))
                   : void(returned.emplace_back(name(at)));
    }
    value["returned"] = Value::list(std::move(returned));
    return to_value(value);
  }

 private:
  Result<void> wipe(std::size_t at) {
    if (auto killed = node(at).daemon->kill(); !killed) return killed;
    node(at).standing = Standing::in_doubt;
    take_down(at);
    if (auto emptied = cluster_.empty_data(at); !emptied) return emptied;
    node(at).has_rotten = node(at).has_suffered = true;  // one more disk that a majority must do without
    return {};
  }
};

}  // namespace faultline::live
