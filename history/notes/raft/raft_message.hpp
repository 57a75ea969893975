// RaftMessage: what one message between two nodes says in Raft's terms, whatever its wire format. Pure.
//
// A field that the message does not have stays empty. Nothing is filled in by a guess, because rules are checked on it.
#pragma once

#include <compare>
#include <cstdint>
#include <faultline/value.hpp>
#include <optional>
#include <string>
#include <vector>

namespace faultline {

// Positions compare as Raft compares logs (§5.4.1).
struct LogPosition {
  std::int64_t term = 0, index = 0;
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

struct RaftMessage {
  // A heartbeat has no position in the log. A request with a position and without entries is an append.
  enum class Kind : std::uint8_t { other, pre_vote, vote, append, heartbeat, snapshot };
  struct Entry {
    std::optional<std::int64_t> term = {};
    std::uint64_t digest = 0;  // It is the same whichever node sends the entry, also after a restart.
    bool changes_members = false;
    Value contents = {};  // for a report; null where a library's format is read
    // The digest stands for the contents, whose spelling may differ.
    friend bool operator==(const Entry& a, const Entry& b) {
      return a.term == b.term && a.digest == b.digest && a.changes_members == b.changes_members;
    }
  };

  Kind kind = Kind::other;  // A reply has that of its request.
  bool is_reply = false;
  std::optional<std::int64_t> term = {};  // Every request has one, unless its kind is `other`.
  std::string group = {};                 // if the system can run several Raft groups

  // In a request. A vote names the end of the candidate's log, an append the entry before its own, and a snapshot the
  // last entry that it covers, whose term may be 0 for unknown. Every append has a position.
  std::optional<LogPosition> position = {};
  std::vector<Entry> entries = {};
  std::optional<std::int64_t> commit = {};
  bool has_more_chunks = false;  // It is a part of a snapshot, and seems not to be the last.

  // In a reply.
  std::optional<bool> accepts = {};
  std::optional<std::int64_t> match = {};           // The follower's log equals the leader's up to this index.
  std::optional<std::int64_t> answered_index = {};  // the index of the position in its request

  [[nodiscard]] bool is_request(Kind wanted) const { return kind == wanted && !is_reply; }
  // Whether only a leader sends it.
  [[nodiscard]] bool is_of_leader() const { return kind >= Kind::append && !is_reply; }
  // The index of its last entry, or of its position if it has none.
  [[nodiscard]] std::int64_t last_index() const {
    return position.value_or(LogPosition()).index + static_cast<std::int64_t>(entries.size());
  }
  friend bool operator==(const RaftMessage&, const RaftMessage&) = default;
};

// "RequestVote, term 4", "Append 5–6 of term 2, commit 4", "granted"; empty for the kind `other`.
std::string label_of(const RaftMessage& message);

}  // namespace faultline
