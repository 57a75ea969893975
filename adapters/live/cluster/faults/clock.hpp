// The fault `clock`.
//
// It tells {"skew_ms":2000,"skewed":{"n1":2000},"clock_reads":812} as read in the daemons, "unread":["n2"] for daemons that did not look,
// "unreached_processes":1 and "unreached_because" for children that could not be patched,
// "beyond_model":true if a monotonic clock steps back. Healed: the same up to then, {"healed":["n1"]}, and {"slewing_ms":{"n1":400}}
// where a monotonic clock was ahead. A jump that stays is not undone, also not by heal_all().
//
// Both have "unadjusted_waits":["n1"] and "unadjusted_because" for daemons whose waits for an absolute time still end by the true clock.
// Healed, it lists the nodes that were started meanwhile: "started_skewed":["n1"] for those that ran under the skew from their first
// instruction, and "started_unskewed":["n2"] for those that got it later, or never.
//
// A jump by zero only prepares its nodes. While it is in force, another clock fault on them completes as soon as their clocks have
// changed, without waiting for them to read those: its readings are in the completion of its end.
#pragma once

#include <set>
#include <thread>

#include "cluster/handler.hpp"
#include "cluster/skew.hpp"

namespace faultline::live {

template <>
class Handler<action::Clock> final : public FaultHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Clock& asked)
      : FaultHandler(cluster, fault),
        change_(change_of(asked)),
        is_beyond_model_(asked.is_beyond_model()),
        stays_(asked.stays) {
    burden_.clock = change_;
  }

  Result<void> check() const override {
    const auto checked = check_change(change_);
    return checked ? machines_can(Ability::clocks) : Error::bad_input("fault 'clock': " + checked.error().message);
  }

  Result<Value> apply() override {
    const bool is_prompt = changes_nothing(change_) || are_prepared(aimed_at());
    for (const std::size_t at : aimed_at()) {
      if (node(at).state() != State::running) {
        skip(at, node(at).why_idle());
      } else if (node(at).starts_awaited > 0 && !node(at).has_bent_clock()) {
        skip(at, "is starting");
      } else if (const auto changed = node(at).clock->change(node(at).pid(), change_); !changed) {
        const Error& error = changed.error();
        skip(at, error.remedy.empty() ? error.message : error.message + "; " + error.remedy);
        if (node(at).clock->is_denied()) cluster_.denial_of_clocks = error;
      } else {
        cluster_.has_changed_a_clock = true;
        taken_.push_back(at);
        node(at).has_passing_clock_fault |= !stays_;
        reads_before_[at] = reads(at);
      }
    }
    if (holds_any() && !is_prompt) let_them_look();
    Seen seen;
    for (const std::size_t at : taken_) {
      if (!is_still_bent(at)) continue;
      const std::uint64_t since = reads(at) - reads_before_[at];
      const auto skew = node(at).clock->read_back();
      skew ? seen.add(name(at), skew_of(skew.value(), change_.group), since) : skip(at, skew.error().message);
    }
    Fields value = seen.fields();
    add_unadjusted_waits(value);
    if (is_beyond_model_) value["beyond_model"] = true;
    for (const std::size_t at : taken_) {
      for (const std::string& reason : node(at).clock->unreached()) {
        add_count(value, "unreached_processes", 1);
        value["unreached_because"] = reason;
      }
    }
    return applied(holds_any(), value);
  }

  Result<Value> heal() override {
    Seen seen;
    std::vector<Value> done;
    Fields slewing;
    Failures failures;
    Fields caveats = starts();
    add_unadjusted_waits(caveats);
    for (const std::size_t at : taken_) {
      if (stays_) node(at).lasting_clock_steps.push_back(change_);
      // A daemon that was restarted is bent anew, and one that is down, or paused, is dealt with when it is back.
      if (!is_still_bent(at)) continue;
      ClockControl& clock = *node(at).clock;
      const std::uint64_t now = reads(at), before = reads_before_[at];
      const auto skew = clock.read_back();
      if (skew) seen.add(name(at), skew_of(skew.value(), change_.group), now > before ? now - before : now);
      if (stays_) continue;
      if (!failures.check(set_right(at), name(at)) || !failures.check(skew, name(at))) continue;
      done.emplace_back(name(at));
      if (node(at).has_bent_clock() && clock.settles_in() > Duration::zero())
        slewing[name(at)] = whole_milliseconds(clock.settles_in());
    }
    if (failures.any()) return failures.error("restart the node");
    Fields value = seen.fields();
    value.merge(caveats);
    value["healed"] = Value::list(std::move(done));
    if (!slewing.empty()) value["slewing_ms"] = to_value(slewing);
    return to_value(value);
  }

  bool needs_healing() const override { return stays_; }

  void daemon_started(std::size_t at) override {
    if (!holds(at)) return;
    reads_before_[at] = 0;
    (node(at).has_started_skewed ? started_skewed_ : started_unskewed_).insert(name(at));
  }

 private:
  // What the daemons see, and whether they look.
  struct Seen {
    std::int64_t skew_ms = 0;  // the largest, of those who look
    Fields skewed;
    std::uint64_t reads = 0;
    std::vector<Value> unread;

    void add(const std::string& node, Duration skew, std::uint64_t reads_of_node) {
      skewed[node] = milliseconds(skew);
      reads += reads_of_node;
      if (reads_of_node == 0) {
        unread.emplace_back(node);
      } else {
        skew_ms = std::max(skew_ms, whole_milliseconds(std::chrono::abs(skew)));
      }
    }
    [[nodiscard]] Fields fields() const {
      Fields all{{"skew_ms", skew_ms}, {"skewed", to_value(skewed)}, {"clock_reads", static_cast<std::int64_t>(reads)}};
      if (!unread.empty()) all["unread"] = Value::list(unread);
      return all;
    }
  };

  static ClockChange change_of(const action::Clock& asked) {
    using Kind = ClockChange::Kind;
    const ClockGroup group = !asked.mono ? ClockGroup::wall : asked.wall ? ClockGroup::both : ClockGroup::mono;
    switch (asked.change) {
      case action::Clock::Change::jump: return {.group = group, .kind = Kind::jump, .by = asked.by};
      case action::Clock::Change::rate: return {.group = group, .kind = Kind::rate, .rate = asked.rate};
      case action::Clock::Change::strobe:
        return {.group = group, .kind = Kind::strobe, .by = asked.by, .period = asked.period};
      case action::Clock::Change::freeze: break;
    }
    return {.group = group, .kind = Kind::freeze};
  }

  static bool changes_nothing(const ClockChange& change) {
    return change.kind == ClockChange::Kind::jump && change.by == Duration::zero();
  }

  [[nodiscard]] bool are_prepared(const Indices& which) const {
    return std::ranges::all_of(
        which, [this](std::size_t at) { return std::ranges::any_of(cluster_.clock_changes(at), changes_nothing); });
  }

  void add_unadjusted_waits(Fields& value) const {
    std::vector<Value> names;
    for (const std::size_t at : taken_) {
      const std::string reason = changes_nothing(change_) ? "" : node(at).clock->unadjusted_waits();
      if (reason.empty()) continue;
      names.emplace_back(name(at));
      value["unadjusted_because"] = reason;
      cluster_.has_unadjusted_waits = true;
    }
    if (!names.empty()) value["unadjusted_waits"] = Value::list(std::move(names));
  }

  [[nodiscard]] Fields starts() const {
    Fields lists;
    const auto add = [&](const char* field, const std::set<NodeName>& names) {
      if (!names.empty()) lists[field] = Value::list(std::vector<Value>(names.begin(), names.end()));
    };
    add("started_skewed", started_skewed_);
    add("started_unskewed", started_unskewed_);
    return lists;
  }

  [[nodiscard]] std::uint64_t reads(std::size_t at) const { return node(at).clock->reads(change_.group); }

  // For a tenth of a second, and up to a whole one for a daemon that has not looked by then: on a busy machine it may not have run.
  void let_them_look() {
    const auto until = Steady::now() + std::chrono::seconds(1);
    const auto has_looked = [this](const auto& before) {
      return !is_still_bent(before.first) || reads(before.first) != before.second;
    };
    do {
      cluster_.sleep_unlocked(std::chrono::milliseconds(100));
    } while (!std::all_of(reads_before_.begin(), reads_before_.end(), has_looked) && Steady::now() < until);
  }

  [[nodiscard]] bool is_still_bent(std::size_t at) const {
    return node(at).has_bent_clock() && node(at).state() == State::running;
  }

  // Sets a node's clocks right, and then as the clock faults that are still active want them.
  Result<void> set_right(std::size_t at) {
    ClockControl& clock = *node(at).clock;
    const std::vector<ClockChange> others = cluster_.clock_changes(at);
    // The other clock must not be right for a moment, since that would end the waits on it.
    const auto is_of_other_clock = [this](const ClockChange& other) {
      return changes_nothing(other) || (other.group != change_.group && other.group != ClockGroup::both);
    };
    if (change_.group != ClockGroup::both && std::ranges::all_of(others, is_of_other_clock) &&
        !std::ranges::all_of(others, changes_nothing))
      return clock.change(node(at).pid(), {.group = change_.group, .kind = ClockChange::Kind::reset});
    if (auto reset = clock.reset(); !reset) return reset;
    for (const ClockChange& other : others) {
      if (auto changed = clock.change(node(at).pid(), other); !changed) return changed;
    }
    if (!others.empty() || clock.settles_in() > Duration::zero()) return {};
    const auto skew = clock.read_back();
    return skew ? clock.restore() : skew.error();
  }

  ClockChange change_;
  bool is_beyond_model_, stays_;
  std::map<std::size_t, std::uint64_t> reads_before_;  // by node, when it was applied
  std::set<NodeName> started_skewed_, started_unskewed_;
};

}  // namespace faultline::live
