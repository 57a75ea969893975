// MemberNote: what a run saw of one member of a running cluster, as a note of its history. Pure.
#pragma once

#include <faultline/history.hpp>

namespace faultline::reports {

struct MemberNote {
  std::string name;
  // "leader", "follower", "learner", "away", "removed", or "node" where roles are unknown. Empty if no endpoint leads to it.
  std::string role = {};
  std::string release = {};
  std::string change = {};  // an effect of what was done to the cluster: "m1 was added"
  Instant time = no_time;
};

inline constexpr const char* member_note_function = "member";

Event to_note(const MemberNote& note);
// In order of time. Only a run with a command, actions, marks or --max-outage has any.
std::vector<MemberNote> member_notes(const History& history);

// What a completion says about its node.
enum class NodeTrouble : std::uint8_t { no_sign, broken_connection, unavailable };
NodeTrouble trouble_in(EventType type, const Value& error);

// The cause of the finding that a restore has dropped writes. It explains the wrong answers that follow it.
inline constexpr const char* rollback_cause = "lost: the cluster went back to older data";
// SystemEvent::line of the lost writes that Faultline makes beside the workload.
inline constexpr const char* write_once_signature = "keys written once";

}  // namespace faultline::reports
