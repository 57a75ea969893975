#include "fault_state.hpp"

#include <algorithm>
#include <functional>

#include "history/notes/faults/fault_evidence.hpp"
#include "history/value_parts.hpp"

namespace faultline::service {
namespace {

// The links that drop or hold all messages, each as its receiver and its sender.
using CutLinks = std::set<std::pair<std::string, std::string>>;

bool is_among(FaultKind kind, std::initializer_list<FaultKind> kinds) { return std::ranges::count(kinds, kind) > 0; }

// The texts of a list, or the keys of a map.
NodeNames names_in(const Value& names) {
  NodeNames all;
  for (const Value& name : items_in(names)) all.emplace_back(name.as_text());
  for (const auto& entry : entries_in(names)) all.emplace_back(entry.first.as_text());
  return all;
}

// Empty unless the fault does nothing but cut links between nodes.
CutLinks links_cut_by(FaultKind kind, const Value& fault) {
  const Value& parameters = fault.get("parameters");
  CutLinks cut;
  if (kind == FaultKind::partition && parameters.get("clients").is_null()) {
    for (const std::string& receiver : names_in(fault.get("grudge"))) {
      for (const std::string& sender : names_in(fault.get("grudge").get(receiver))) cut.emplace(receiver, sender);
    }
  }
  if (kind == FaultKind::clog && parameters.get("streams") == Value(true) && parameters.get("links").is_list()) {
    for (const Value& link : parameters.get("links").as_list())
      cut.emplace(link.as_list()[1].as_text(), link.as_list()[0].as_text());
  }
  return cut;
}

// The running nodes that are fully connected to `first`. Empty if any of their links works in part, or leads outside.
NodeNames clean_side_of(const std::string& first, const NodeNames& running, const CutLinks& cut) {
  const auto open_directions = [&](const std::string& a, const std::string& b) {
    return 2 - cut.count({a, b}) - cut.count({b, a});
  };
  NodeNames side;
  std::ranges::copy_if(running, std::back_inserter(side),
                       [&](const std::string& node) { return open_directions(first, node) > 0; });
  for (const std::string& inside : side) {
    for (const std::string& node : running) {
      if (open_directions(inside, node) != (std::ranges::count(side, node) > 0 ? 2 : 0)) return {};
    }
  }
  return side;
}

// The voters that the member changes in force have added, and those that they may have removed.
struct ChangedVoters {
  NodeNames added, leaving;

  // Returns false if it is not known what the change has done.
  bool add(const Value& change) {
    const Value &parameters = change.get("parameters"), &done = change.get("done");
    const bool shrinks = parameters.get("change") == Value("shrink");
    if (shrinks) {
      std::ranges::copy(names_in(change.get("nodes")), std::back_inserter(leaving));
    } else if (parameters.get("non_voter") != Value(true)) {
      std::ranges::copy(names_in(done.get("added")), std::back_inserter(added));
    }
    return done.get("refused").is_null() && (shrinks || done.get("requested").is_null());
  }

  // Whether the nodes are a majority for each of them, whichever changes it has heard of.
  [[nodiscard]] bool is_majority(const NodeNames& side, std::size_t founders) const {
    const auto is_founder = [this](const std::string& node) { return std::ranges::count(added, node) == 0; };
    return 2 * side.size() > founders + added.size() &&
           2 * static_cast<std::size_t>(std::ranges::count_if(side, is_founder)) > founders &&
           std::ranges::find_first_of(side, leaving) == side.end();
  }
};

bool is_routine_action(const Value& name) {
  return std::ranges::count(std::array{Value("transfer"), Value("compact"), Value("defragment")}, name) > 0;
}

std::optional<double> drift_of(FaultKind kind, const Value& fault) {
  return kind == FaultKind::clock ? slight_drift(fault) : std::nullopt;
}

// A fault of a disk waits for a file call, and may end before the node has made one. `report` is that of its end.
bool has_met_no_call(FaultKind kind, const Value& fault, const Value& report) {
  using enum FaultKind;
  if (!is_among(kind, {io_error, fsync_error, enospc, slow_disk, crash_point}) || !report.is_map()) return false;
  const FaultRecord record{.stop = {.done = report}};
  return std::ranges::none_of(evidence_of(bare_text(fault.get("kind"))),
                              [&](const Evidence& one) { return record.count(one.counter) > 0; });
}

bool is_note_of(const Event& note, SystemEvent::Kind kind) { return note.f == to_note({.kind = kind}).f; }

}  // namespace

bool FaultState::see_note(const Event& note) {
  using Kind = SystemEvent::Kind;
  const FaultKind kind = fault_kind_named(note.f.substr(note.f.find('-') + 1));
  if (kind == FaultKind::load || note.f == "node-status") return false;
  if (note.f.starts_with("start-")) {
    see_start(note, kind);
  } else if (note.f.starts_with("stop-")) {
    see_stop(note, kind);
  } else if (note.f == "heal-all") {
    see_healing(note);
  } else if (std::ranges::any_of(std::array{Kind::exited, Kind::logged, Kind::restart_failed, Kind::stalled},
                                 std::bind_front(is_note_of, std::cref(note)))) {
    has_finding_ = has_finding_ || note.value.get("excuse").is_null();
    for (const std::string& node : names_in(note.value.get("nodes"))) {
      if (is_note_of(note, Kind::restart_failed)) damaged_.insert(node);
      note_restart(node, note.time);
    }
  } else {
    return false;
  }
  return true;
}

void FaultState::see_start(const Event& note, FaultKind kind) {
  const Value& decision = note.extra.get("decision");
  if (note.type == EventType::invoke) return active_.push_back({kind, note.value, decision, note.time});
  const auto fault = std::ranges::find_if(active_, [&](const ActiveFault& one) {
    return one.kind == kind && one.decision == decision && one.resolved.is_null();
  });
  if (fault == active_.end()) return;
  fault->resolved = note.value;
  fault->has_failed = !note.error().is_null();
  if (!is_among(kind, {FaultKind::bit_flip, FaultKind::truncate})) return;
  for (const std::string& node : names_in(note.value.get("nodes"))) damaged_.insert(node);
}

void FaultState::see_stop(const Event& note, FaultKind kind) {
  const bool is_invocation = note.type == EventType::invoke;
  const auto fault = std::ranges::find_if(active_, [&](const ActiveFault& one) {
    const bool is_this = is_invocation ? one.asked == note.value : one.is_stopping;
    return one.kind == kind && one.decision == note.extra.get("decision") && is_this;
  });
  if (fault == active_.end()) return;
  fault->is_stopping = true;
  if (is_invocation) return;
  has_unhealed_fault_ = has_unhealed_fault_ || (!note.error().is_null() && !fault->has_failed);
  see_aftermath(note.value, kind, note.time);
  grant_grace(*fault, note.value.get("done"), note.time);
  active_.erase(fault);
}

void FaultState::see_healing(const Event& note) {
  for (ActiveFault& fault : active_) fault.is_stopping = true;
  if (note.type == EventType::invoke) return;
  for (const Value& fault : items_in(note.value.get("stopped")))
    see_aftermath(fault, fault_kind_named(fault.get("kind").as_text()), note.time);
  for (const ActiveFault& fault : std::exchange(active_, {})) grant_grace(fault, {}, note.time);
  has_unhealed_fault_ = !note.error().is_null();
  clocks_right_at_ = {};
}

// What the report of a fault's end says that it has left behind.
void FaultState::see_aftermath(const Value& fault, FaultKind kind, Instant now) {
  if (drift_of(kind, fault)) return;
  const Value& done = fault.get("done");
  has_unhealed_fault_ = has_unhealed_fault_ || !done.get("refused").is_null() || !done.get("undo_refused").is_null();
  if (!done.get("dropped_pages").is_null()) {
    for (const std::string& node : names_in(fault.get("nodes"))) damaged_.insert(node);
  }
  for (const std::string& node : names_in(done.get("slewing_ms"))) {
    const std::chrono::milliseconds slewing(done.get("slewing_ms").get(node).as_integer());
    clocks_right_at_ = std::max(clocks_right_at_, now + slewing);
  }
  // A user's action may have taken a vote away.
  const bool is_users_action = kind == FaultKind::action && !is_routine_action(fault.get("parameters").get("name"));
  may_lack_failover_ = may_lack_failover_ || (is_users_action && !is_raft_);
}

void FaultState::grant_grace(const ActiveFault& fault, const Value& report, Instant now) {
  using enum FaultKind;
  const bool is_clock = fault.kind == FaultKind::clock;
  // NTP and resumed virtual machines move the wall clock of any node, so that excuses nothing.
  if (is_clock && !upsets_timers(fault.asked)) return;
  if (has_met_no_call(fault.kind, fault.asked, report)) return;
  const bool keeps_processes =
      is_clock || is_among(fault.kind, {partition, pause, clog, swizzle_clog, packet, slow_disk, pressure});
  const NodeNames named = names_in(fault.resolved.get("nodes"));
  const bool may_touch_all = named.empty() || is_among(fault.kind, {partition, clog, swizzle_clog, membership});
  for (const std::string& node : may_touch_all ? nodes_ : named) {
    Grace& grace = graces_[node];
    // TCP and most retry loops back off exponentially, so a link may stay silent for as long again as it was cut.
    grace.links_until = std::max(grace.links_until, now + (now - fault.began));
    grace.catch_up_until = std::max(grace.catch_up_until, now + failover_limit());
    grace.may_have_stuck_timer = grace.may_have_stuck_timer || is_clock;
    if (!keeps_processes) note_restart(node, now);
  }
}

void FaultState::note_restart(const std::string& node, Instant now) {
  graces_[node].is_starting = true;
  graces_[node].catch_up_until = now + limits_.recovery;
}

bool FaultState::see_process(const std::string& node, bool is_up, Instant now) {
  if (std::ranges::count(nodes_, node) == 0) return false;
  if (!is_up) return down_.insert(node).second;
  if (down_.erase(node) == 0) return false;
  graces_[node].may_have_stuck_timer = false;
  note_restart(node, now);
  return true;
}

bool FaultState::see_answer(const std::string& node, Instant now) {
  const auto grace = graces_.find(node);
  if (grace == graces_.end() || !grace->second.is_starting) return false;
  const Instant restarted = grace->second.catch_up_until - limits_.recovery;
  if (now <= restarted) return false;
  grace->second.is_starting = false;
  grace->second.catch_up_until = std::min(grace->second.catch_up_until, now + failover_limit());
  return true;
}

// An audit does not try the links between followers.
void FaultState::see_passed_audit() {
  for (auto& [node, grace] : graces_) grace = {.links_until = grace.links_until};
  may_lack_failover_ = false;
}

void FaultState::assume_raft(Duration failover_limit) {
  is_raft_ = true;
  if (limits_.failover && !is_failover_limit_assumed_) return;
  limits_.failover = failover_limit;
  is_failover_limit_assumed_ = true;
}

bool FaultState::is_completed_upgrade(const ActiveFault& fault) const {
  return is_raft_ && fault.kind == FaultKind::upgrade && !fault.resolved.is_null() && !fault.is_stopping &&
         !fault.has_failed;
}

NodeNames FaultState::untouched_majority() const {
  using enum FaultKind;
  std::set<std::string> stopped = down_, unsound = damaged_;
  CutLinks cut;
  ChangedVoters voters;
  for (const ActiveFault& fault : active_) {
    if (fault.kind == FaultKind::clock && !upsets_timers(fault.asked)) continue;
    if (fault.resolved.is_null() || fault.is_stopping || fault.has_failed) return {};
    if (is_completed_upgrade(fault) || (is_raft_ && fault.kind == membership && voters.add(fault.resolved))) continue;
    const NodeNames victims = names_in(fault.resolved.get("nodes"));
    if (fault.kind == FaultKind::clock && !victims.empty()) {
      unsound.insert(victims.begin(), victims.end());
      continue;
    }
    const bool is_on_disk = is_among(fault.kind, {io_error, fsync_error, enospc, slow_disk, crash_point});
    const bool are_down =
        std::ranges::all_of(victims, [this](const std::string& node) { return down_.contains(node); });
    if (is_among(fault.kind, {FaultKind::kill, FaultKind::pause}) || (is_on_disk && are_down)) {
      stopped.insert(victims.begin(), victims.end());
      continue;
    }
    CutLinks links = links_cut_by(fault.kind, fault.resolved);
    if (links.empty()) return {};
    cut.merge(links);
  }
  NodeNames running = nodes_;
  running.insert(running.end(), voters.added.begin(), voters.added.end());
  std::erase_if(running, [&](const std::string& node) { return stopped.contains(node); });
  for (const std::string& first : running) {
    NodeNames side = clean_side_of(first, running, cut);
    const bool is_sound = std::ranges::none_of(side, [&](const std::string& node) { return unsound.contains(node); });
    if (voters.is_majority(side, nodes_.size()) && side.size() < nodes_.size() + voters.added.size() && is_sound)
      return side;
  }
  return {};
}

Duration FaultState::drift_within(Duration limit) const {
  double largest = 0;
  for (const ActiveFault& fault : active_) largest = std::max(largest, drift_of(fault.kind, fault.asked).value_or(0));
  return std::chrono::duration_cast<Duration>(limit * largest);
}

Duty FaultState::duty() const {
  if (has_finding_) return {.excuse = "a node has failed already"};
  if (has_unhealed_fault_) return {.excuse = "a fault could not be undone"};
  if (2 * damaged_.size() >= nodes_.size()) return {.excuse = "too many nodes have damaged files"};
  // A store that stamps its data with the wall clock may have to wait while that is set back, but not for a drift.
  const auto leaves_all_serving = [this](const ActiveFault& fault) {
    return is_completed_upgrade(fault) || drift_of(fault.kind, fault.asked);
  };
  if (std::ranges::all_of(active_, leaves_all_serving) && down_.empty()) {
    Duty recovery{Duty::Kind::recovery, nodes_, limits_.recovery, clocks_right_at_, true};
    recovery.drift = drift_within(recovery.limit);
    return recovery;
  }
  Duty duty{Duty::Kind::failover, untouched_majority(), failover_limit(), {}, limits_.failover.has_value()};
  if (duty.nodes.empty()) return {.excuse = "the faults in force leave no majority untouched"};
  // A failover that takes place all the same is evidence.
  const auto may_be_stuck = [this](const std::string& node) {
    return graces_.contains(node) && graces_.at(node).may_have_stuck_timer;
  };
  if (may_lack_failover_ || std::ranges::any_of(duty.nodes, may_be_stuck)) {
    duty.is_promised = false;
    duty.excuse = "a clock fault or an action may still have an effect";
    return duty;
  }
  duty.drift = drift_within(duty.limit);
  duty.is_limit_assumed = is_failover_limit_assumed_;
  duty.has_stepped_clock = std::ranges::count(active_, FaultKind::clock, &ActiveFault::kind) > 0;
  if (!duty.is_promised) duty.excuse = "fails-over-within is not set";
  for (const auto& [node, grace] : graces_) {
    if (std::ranges::count(duty.nodes, node) > 0)
      duty.grace_until = std::max({duty.grace_until, grace.links_until, grace.catch_up_until});
  }
  return duty;
}

}  // namespace faultline::service
