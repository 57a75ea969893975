// RuleViolation: the messages that break one of Raft's rules, with all that a page needs to show them. Pure.
//
// A run stores it as a note of its history. Notes may come from any file, so no field can be trusted to be consistent.
#pragma once

#include <faultline/time.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "raft_message.hpp"

namespace faultline {

struct RuleViolation {
  // What happened to the node between the two messages that contradict each other. A later one explains more.
  enum class Interruption : std::uint8_t { nothing, restart, power_loss, disk_error };

  // One row of the picture: a message, or with an empty `to` something that happened to a node, such as "loses power".
  struct Row {
    std::string from, to;
    std::string label;        // "Append 5–6 of term 2, commit 4"
    std::string remark = {};  // beside the sender: "leads term 4", "commits an entry of term 2"
    bool is_of_leader = false;
    bool is_wrong = false;  // It is the message that breaks the rule.
    // It is `other` for a reply, and `heartbeat` for an append without entries.
    RaftMessage::Kind request = RaftMessage::Kind::other;
    std::int64_t term = 0;
    bool is_refusal = false;  // It is not stored.
  };
  // A node's log at that moment, as far as the messages show it.
  struct Log {
    std::string node;
    std::string remark = {};               // "led term 3"
    std::vector<std::int64_t> terms = {};  // of its entries from `first_index` on, at most 10; 0 is unknown
    std::optional<std::int64_t> commit = {};
  };

  std::string rule;  // its id
  Interruption interruption = Interruption::nothing;
  std::string node = {};  // that broke it
  Instant time = {};
  std::string sentence = {};  // "n1, the leader of term 4, committed entry 6, which is of term 2. No entry …"

  std::vector<Row> rows = {};  // at most 16, in the order in which they were read
  std::vector<Log> logs = {};  // of each node
  std::int64_t first_index = 0;
  std::vector<std::int64_t> marked = {};  // the indexes in the log of `node` that the rule is about

  // The wrong message as text: its name, a newline and its body as JSON, which may be cut short. It may be empty.
  std::string message = {};
  std::string field = {};  // the key in that JSON whose value is wrong, if it is known

  std::vector<std::string> followed = {};  // sentences: "n2 won term 5, and replaced entries 5 and 6."
  bool did_damage = false;                 // The messages show two leaders, or entries that were lost or differ.
  bool is_guess = false;  // The meaning of the messages was only recognised by the names of their fields.
  // What tells the ways to break one rule apart, such as "late-snapshot". The suite chooses the test by it.
  std::string circumstance = {};
};

}  // namespace faultline
