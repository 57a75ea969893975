// FaultBand: a FaultRecord as reports draw and name it. A fault that could not be injected has no band.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "history/notes/fault_record.hpp"

namespace faultline::reports {

// How a partition separates its victims from the other nodes.
enum class Cut : std::uint8_t { some_links, both_ways, inbound, outbound };
Cut cut_of(const FaultRecord& partition);
// "cut off", "cannot send"
const char* cut_label(Cut cut);

// A longer list of file calls would bury its sentence. The history has all of them.
inline constexpr std::size_t longest_call_list = 200;

// A monotonic clock cannot be set back. These nodes were restarted by the final healing because theirs was still ahead.
std::set<std::string> restarted_for_clocks(const Value& report_of_healing);
std::set<std::string> restarted_for_clocks(const History& history);

struct FaultBand {
  FaultKind kind = FaultKind::other;
  std::string kind_name;           // "partition", escaped
  std::string target;              // "n1 | n2 n3", "n1", "n2–n3"; may be empty
  std::set<std::string> affected;  // nodes whose lanes are tinted, as recorded
  EventIndex from = 0;
  EventIndex to = none;    // none: still on at the end
  EventIndex applied = 0;  // by then it had taken effect
  bool hits_leader = false, cuts_power = false;
  bool is_idle = false;             // a crash point that no call has reached
  std::string amount;               // "2 pages lost", "+60 s"
  std::string action = {};          // "compact"
  bool is_inbound = false;          // it hits only links into the affected nodes
  std::string undone = {};          // the last file calls that its power loss undid, escaped
  bool has_undone_entries = false;  // it undid the creation, renaming or removal of a file
  EventIndex undone_at = none;      // by then its end had taken effect
  Cut cut = Cut::some_links;
  std::string links = {};      // "the link between n2 and n3 was cut"; empty if a partition is told by its victims
  bool was_unread = false;     // a skew of a clock that no node read until it ended
  bool had_no_effect = false;  // by its own counters
  bool upsets_timers = false;  // a change of the monotonic clock that is more than a slight drift
  bool holds_syncs = false;    // a power loss before which the node ran for a while without completing a sync
  bool is_downgrade = false;
  std::string versions = {};                 // of an upgrade: "from 3.6.18 to 3.7.5"
  std::set<std::string> changed_later = {};  // the nodes that got that version only when the fault ended

  [[nodiscard]] std::string name() const {
    if (is_downgrade) return "downgrade";
    return cuts_power && !is_idle ? "power loss" : action.empty() ? kind_name : action;
  }
  [[nodiscard]] bool covers(EventIndex event) const { return from <= event && (to == none || event < to); }
  [[nodiscard]] std::string label() const;         // "power loss n1, 2 pages lost"
  [[nodiscard]] std::string in_words() const;      // "the leader n1 lost power"
  [[nodiscard]] std::string end_in_words() const;  // "n1 was restarted"
  // The same as in_words(), except for a crash point, which fires at an unknown time after `from`.
  [[nodiscard]] std::string start_in_words() const;
  // The event that start_in_words() describes.
  [[nodiscard]] EventIndex start() const { return holds_syncs ? applied : from; }
  [[nodiscard]] bool may_lose_data() const {
    return kind == FaultKind::kill || (kind == FaultKind::crash_point && !is_idle) || kind == FaultKind::wipe ||
           kind == FaultKind::truncate;
  }
};

// "n1, n2 and n3", escaped.
std::string node_names(const std::set<std::string>& nodes);

// When any of some faults was on.
class FaultyTimes {
 public:
  // REQUIRES: in order of their start.
  void add(const FaultBand& band);
  [[nodiscard]] bool cover(const History& history, OperationIndex o) const;

 private:
  using Stretch = std::pair<EventIndex, EventIndex>;
  std::vector<Stretch> joined_;  // disjoint, so that one binary search decides an operation
};

// In order of their start.
std::vector<FaultBand> fault_bands(const History& history);

// What was going on when an operation began: "1.2 s into partition n1 | n2 n3", "0.4 s after resume of n1", or empty.
// Prefers faults that affect the operation's node.
std::string fault_phase(const History& history, const std::vector<FaultBand>& bands, OperationIndex operation);

}  // namespace faultline::reports
