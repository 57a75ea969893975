// SystemEvent: what a run observed of the system under test besides its answers: a node that exited, a fatal log line, a
// cluster that did not recover.
//
// Each is recorded as a note of the history, so that `report` and `check` derive the same findings later. Notes may come
// from any file: reading skips those that are malformed. Pure.
#pragma once

#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

struct SystemEvent {
  enum class Kind : std::uint8_t {
    exited,          // a daemon ended without being asked to
    logged,          // a log line matched a fatal pattern
    restart_failed,  // with all faults healed, a node did not become ready again
    stalled,         // with all faults healed, nodes did not serve as they had before
    inconclusive,    // the run could not find out whether the system recovered, or what it had kept
    lost_writes,     // acknowledged appends are in no final read; see durability.hpp
  };

  Kind kind = Kind::exited;
  std::vector<std::string> nodes = {};
  Instant time = no_time;  // when it was observed; its note may be recorded later
  // exited, restart_failed: how, as "killed by signal 6 (Aborted)". stalled: what was not served, as "writes".
  // inconclusive: why, as a sentence. lost_writes: how many, as a clause.
  std::string what = {};
  std::string line = {};              // the fatal or error line of the log; stalled: the last error of a probe
  std::vector<std::string> log = {};  // the log around that line, or its end; stalled: the last answer of each node
  std::string excuse = {};            // not empty: why this is no finding, as "its disk was made to fail"
  bool while_starting = false;        // exited: it had not become ready since its start
  bool whole_cluster = false;         // stalled: no node served
  Duration waited = {};               // stalled

  friend bool operator==(const SystemEvent&, const SystemEvent&) = default;
};

Event to_note(const SystemEvent& event);
// In the order of their notes.
std::vector<SystemEvent> system_events(const History& history);

}  // namespace faultline
