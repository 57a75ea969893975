// GatedMessage: a message between two nodes that waits at the gate for its fate. Pure.
#pragma once

#include <faultline/fault.hpp>
#include <faultline/time.hpp>

#include <algorithm>

#include "history/notes/raft/raft_message.hpp"

namespace faultline::suite {

struct GatedMessage {
  std::uint64_t id = 0;  // the gate counts from 1
  NodeName from, to;
  // Not 0: the TCP connection that carries it. The next message in the same direction arrives only after this one has
  // passed, and a lost message takes its connection with it. A datagram or a line has none, and can be overtaken.
  std::uint64_t connection = 0;
  // Whether it answers a request, as far as the transport can tell: it travels to the node that opened the connection,
  // and the message before it went the other way.
  bool is_reply = false;
  std::size_t size = 0;  // in bytes
  Instant arrived = {};
  std::vector<RaftMessage> contents = {};  // what these bytes complete, if they can be read

  // The last of its contents that is one of Raft's; null if there is none. Steps then go by its size and its sender.
  [[nodiscard]] const RaftMessage* meaning() const {
    for (auto part = contents.rbegin(); part != contents.rend(); ++part) {
      if (part->kind != RaftMessage::Kind::other) return &*part;
    }
    return nullptr;
  }
  // Whether it was read, and has nothing but Raft's requests and replies.
  [[nodiscard]] bool is_understood() const {
    return !contents.empty() && std::ranges::count(contents, RaftMessage::Kind::other, &RaftMessage::kind) == 0;
  }
};

using Link = std::pair<NodeName, NodeName>;  // from, to

// What a script wants of the gate.
struct GateOrders {
  std::vector<std::uint64_t> pass, lose;     // the ids of waiting messages
  std::vector<std::uint64_t> reset_senders;  // their senders see a broken connection, and the messages still wait
  std::vector<NodeName> ask;                 // these nodes' status is wanted at once
  std::optional<std::set<Link>> free_links;  // if they have changed: the links whose messages pass without waiting
  bool holds_new_connections = false;        // until the gate is released
};

}  // namespace faultline::suite
