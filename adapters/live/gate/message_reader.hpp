// MessageReader: the port through which transports have the messages between nodes read. adapters/features/suite/messages implements it.
//
// A transport shows it all bytes, whether the gate is engaged or not. Any thread may call it, and it calls nothing
// back.
#pragma once

#include <functional>

#include "history/notes/raft/raft_message.hpp"
#include "nemesis/node_view.hpp"

namespace faultline::live {

// A node in a network namespace serves its clients there. Only such a node's client port is behind the gate.
inline constexpr std::uint16_t client_port_in_namespace = 2379;

// What some bytes have completed.
struct ReadMessages {
  std::vector<RaftMessage> contents = {};
  std::string type = {};                   // for the MessageLog, as is the next
  std::function<std::string()> body = {};  // empty if `contents` is
  std::function<void()> on_delivery = {};

  // REQUIRES: it is called before the receiver gets the bytes, and not if they are lost.
  void delivered() const {
    if (on_delivery) on_delivery();
  }
};

class MessageReader {
 public:
  // Takes each read of one connection. `forth` says that the opener has sent it.
  // No bytes mean that this side has closed the connection.
  using Tap = std::function<ReadMessages(bool forth, std::string_view bytes)>;

  virtual ~MessageReader() = default;
  virtual Tap open_connection(const NodeName& from, const NodeName& to, std::uint16_t port) = 0;
  // For a transport whose messages are whole JSON objects.
  virtual ReadMessages read_json(const NodeName& from, const NodeName& to, std::string_view body) = 0;
  // A new process of the node is about to start.
  virtual void note_start(const NodeName& node, bool has_empty_disk) = 0;

  // Whether the nodes' roles and terms come from here, since no status probe shows them.
  [[nodiscard]] virtual bool supplies_roles() const = 0;
  // Adds to the view what the status probe does not show.
  virtual void complete(NodeView& view, Instant now) const = 0;
  // The nodes whose last messages were those of a leader, the highest term first.
  [[nodiscard]] virtual std::vector<NodeName> leaders() const = 0;
};

}  // namespace faultline::live
