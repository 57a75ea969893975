// MessageKind: what a step can select a message by, where the messages between nodes are read. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace faultline::suite {

enum class MessageKind : std::uint8_t {
  unread,  // It is none of Raft's messages, or only the beginning of one.
  vote_request,
  append,  // or a heartbeat
  entries,
  overlapping_entries,  // Its receiver was sent the first of them before, but not the last.
  chunk,                // of a snapshot, or a whole one
  snapshot,             // a whole one, or its last chunk
  acknowledgement,
  refusal,
  entries_reply,   // It answers the last append with entries that has passed.
  snapshot_reply,  // It answers a whole snapshot, or its last chunk.
};

// Whether a follower sends it to its leader.
inline bool is_reply(MessageKind kind) { return kind >= MessageKind::acknowledgement; }

// "append with entries"
std::string_view noun_of(MessageKind kind);

}  // namespace faultline::suite
