// FaultRecord: what one fault really did, as the notes of a history show it. Evidence, coverage, replay and reports all
// read these records, and do not pair the notes themselves. Pure.
//
// A note `start-KIND` of process -1 begins a fault, `stop-KIND` ends it, and `heal-all` ends all. Each may be followed by
// its completion, which says what was done. Notes may come from any harness, so every part is optional. A note `mark` is
// a fault of the user's own: it lasts one moment, or until the mark "end".
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

enum class FaultKind : std::uint8_t {
  partition,
  kill,
  restart,
  upgrade,
  pause,
  membership,
  clog,
  swizzle_clog,
  packet,
  crash_point,
  clock,
  io_error,
  fsync_error,
  enospc,
  slow_disk,
  bit_flip,
  truncate,
  wipe,
  pressure,
  action,
  load,
  mark,
  other,  // another harness wrote it
};
FaultKind fault_kind_named(std::string_view name);

// The start or the stop of a fault.
struct FaultStep {
  EventIndex invoked = none, completed = none;
  Instant invoked_at = no_time, completed_at = no_time;
  Value done = {};  // the world's report, such as {"killed":{"n1":4711}}
  std::string error = {};

  [[nodiscard]] bool is_complete() const { return completed != none; }
  // Zero unless both times are known.
  [[nodiscard]] Duration took() const;
};

struct FaultRecord {
  FaultKind kind = FaultKind::other;
  std::string kind_name = {};  // as the notes spell it
  std::uint64_t decision = 0;  // its id in a schedule, or 0
  Value trigger = {};          // the event that it waited for
  Value asked = {};            // the fault as it was requested, such as a kill of the leader; the text of a mark
  Value resolved = {};         // the same with its nodes chosen
  // The nodes that it hit, each with its role in its last status sample, or with an empty one. A node that could not
  // take the fault is left out. A partition hits those that reach no majority, and a fault on links their receivers.
  std::map<std::string, std::string> victims = {};
  std::map<std::string, std::set<std::string>> grudge = {};
  FaultStep start = {}, stop = {};    // without a stop, it was in force when the history ended
  bool lasted_until_healing = false;  // the stop is a heal-all
  Duration late = {};                 // it came into force this long after its invocation
  Duration missed_by = {};            // the call or frame that it waited for had gone on this long before
  // Of a partition: the nodes of its grudge, and those that had a role or answered around its start. The node in the
  // middle of a bridge is in no grudge.
  std::set<std::string> cluster = {};

  [[nodiscard]] bool is_one_of(std::initializer_list<FaultKind> kinds) const {
    return std::ranges::count(kinds, kind) > 0;
  }
  [[nodiscard]] const Value& parameter(std::string_view name) const { return resolved.get("parameters").get(name); }
  [[nodiscard]] bool was_injected() const { return start.is_complete() && start.error.empty(); }
  // Such a fault waits for the system while it starts, and may have done a part of its work before an error.
  [[nodiscard]] bool works_while_starting() const;
  // Whether its nodes lose what they had not synced.
  [[nodiscard]] bool cuts_power() const;
  // The name under which results count it: that of its kind, or "power".
  [[nodiscard]] std::string name() const { return kind == FaultKind::kill && cuts_power() ? "power" : kind_name; }
  // Whether it was injected, and a counter of its kind shows an effect. A power loss has none on a node that has written
  // nothing.
  [[nodiscard]] bool took_effect() const;
  // Whether its effect was counted. Most faults do that when they end, as a partition does with its dropped packets.
  [[nodiscard]] bool was_measured() const;
  [[nodiscard]] bool had_no_effect() const { return was_measured() && !took_effect(); }
  // A counter of the start and the stop together.
  [[nodiscard]] std::int64_t count(std::string_view counter) const;
  // All counters that are above zero. A list or a map of nodes counts its entries.
  [[nodiscard]] std::map<std::string, std::int64_t> counters() const;
  // The system's reason for not carrying out a request; empty if it gave none.
  [[nodiscard]] std::string refusal() const;
  // Whether this is a crash point that ended before any call reached it.
  [[nodiscard]] bool never_fired() const;
  [[nodiscard]] bool aims_at_leader() const;
  // If no node claimed to lead, a fault that aims at the leader hits another node.
  [[nodiscard]] bool found_leader() const { return aims_at_leader() && parameter("fallback").is_null(); }
  // Whether it hit a leader, by aim or by chance.
  [[nodiscard]] bool hit_leader() const;
  // The nodes that the grudge names, and whether it lets two of them hear each other.
  [[nodiscard]] std::set<std::string> nodes_of_grudge() const;
  [[nodiscard]] bool connects(const std::string& a, const std::string& b) const;
};

// For a clock fault that only makes a clock run slightly fast or slow: the share by which a timer may be late, as 0.01
// for 1 %. A drift beyond 25 % is not slight, since it can upset the ratio of a heartbeat to an election timeout.
std::optional<double> slight_drift(const Value& clock_fault);
// Whether a clock fault can delay a timer by more than a slight drift does. Timers follow the monotonic clock.
bool upsets_timers(const Value& clock_fault);

// In the order in which they were invoked.
std::vector<FaultRecord> fault_records(const History& history);

}  // namespace faultline
