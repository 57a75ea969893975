// The notes in which a run stores what the messages between its nodes have shown. Reading skips what is malformed.
// Pure.
//
//   broken-rule     a RuleViolation. A later note with the same signature replaces it.
//   snapshot-sent   a SentSnapshot, soon after its receiver has handled it
//   messages-read   a MessageSummary, at the end of the run
#pragma once

#include <faultline/history.hpp>

#include <map>

#include "raft_situations.hpp"
#include "violation.hpp"

namespace faultline {

inline constexpr std::string_view violation_note_name = "broken-rule", summary_note_name = "messages-read";
inline constexpr std::string_view snapshot_note_name = "snapshot-sent";

struct MessageSummary {
  std::string format = {};        // of Raft's messages; empty if none was recognised
  std::int64_t messages = 0;      // that were recognised
  std::string problem = {};       // why some bytes or messages could not be read
  std::string confirmation = {};  // Not empty: the reading is a guess, and this text would confirm it.
  std::map<std::string, std::int64_t> checks = {};    // by rule: how often it could have been broken
  std::map<std::string, std::string> suspended = {};  // by rule: why it was not checked from some time on
  RaftSituationCounts situations = {};
  // The ids of those that were met in each episode, test or walk of one run. A sum of runs has none.
  std::vector<std::vector<std::string>> situations_by_episode = {};

  // Makes it the summary of both runs.
  void add(const MessageSummary& other);
  // The rules that were never checked, by the reason.
  [[nodiscard]] std::map<std::string, std::vector<std::string>> untested() const;
};

struct SentSnapshot {
  std::string from, to;
  std::int64_t index = 0;
  bool was_committed = false;  // Its receiver had committed later entries.
  Instant time = {};           // of its note
};

Event snapshot_note(const SentSnapshot& snapshot);
std::optional<SentSnapshot> last_snapshot_sent_to(std::string_view node, const History& history, Instant end);

Event violation_note(const RuleViolation& violation);
Event summary_note(const MessageSummary& summary);

// From the value of its note. Its rule need not exist.
RuleViolation stored_violation(const Value& fields);
MessageSummary stored_summary(const Value& fields);
// In order of time. Each has a rule that exists.
std::vector<RuleViolation> rule_violations(const History& history);
std::optional<MessageSummary> message_summary(const History& history);

}  // namespace faultline
