// AddressBook: where the other nodes are, and which of them may not know where this one is. Pure; one thread.
//
// A node learns addresses from its command line and from the configurations in its log. That is not enough: if it has
// missed a member change, its next leader may be in neither, and the log cannot catch up unless the node can answer.
// So a member that has joined later introduces itself to each node that it writes to and does not hear from.
#pragma once

#include <faultline/raft/types.hpp>
#include <faultline/time.hpp>

#include <map>
#include <string>

namespace faultline::raft {

class AddressBook {
 public:
  // The addresses that are `given` never change, since they may lead through a proxy. A node that has been silent for
  // `patience` is due an introduction, and then another one after each `pause`.
  AddressBook(std::map<NodeId, std::string> given, Duration patience, Duration pause);

  // Null if it is not known.
  [[nodiscard]] const std::string* find(NodeId node) const;
  // Returns whether that is news.
  bool learn(NodeId node, const std::string& address);

  void heard_from(NodeId node, Instant now) { next_introduction_[node] = now + patience_; }
  // Returns whether the node is due an introduction, which then counts as sent.
  bool take_introduction(NodeId node, Instant now);

 private:
  std::map<NodeId, std::string> given_, learned_;
  std::map<NodeId, Instant> next_introduction_;
  Duration patience_, pause_;
};

}  // namespace faultline::raft
