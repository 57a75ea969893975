// RaftStatus infers the role, the term and the commit index of nodes from their messages. Pure.
//
// A node that sends entries leads, one that asks for votes is a candidate, and one that sends or gets a higher term in any
// other way follows. A follower has the commit index of the entries that it last accepted. Names are compared without case
// and punctuation, so leader_commit is leaderCommit. All this is a guess, from which no finding may be derived.
#pragma once

#include <faultline/system_event.hpp>

#include <map>

#include "../options.hpp"
#include "envelope.hpp"

namespace faultline::maelstrom {

struct RaftMessage {
  enum class Kind : std::uint8_t { entries, vote_request, pre_vote, reply, other };
  Kind kind = Kind::other;
  std::int64_t term = 0;
  std::optional<std::int64_t> commit = {};
  bool is_reply = false, accepts_entries = false;
};

class RaftStatus {
 public:
  RaftStatus(const Nodes& nodes, RaftNames names);

  // Returns nothing for a message without a term.
  std::optional<RaftMessage> recognise(const std::vector<Field>& fields);
  void sent(std::size_t node, const RaftMessage& message, Instant now);
  void received(std::size_t node, const RaftMessage& message, Instant now);
  void started(std::size_t node);

  // Returns nothing until some node has been seen to campaign or to lead.
  [[nodiscard]] std::optional<NodeStatus> status(std::size_t node) const;
  // Returns a sample for each change of a role or a term since the last call.
  std::vector<SystemEvent> take_samples() { return std::exchange(samples_, {}); }
  // Says which names were recognised, and how to name the others.
  [[nodiscard]] std::string recognised() const;
  [[nodiscard]] bool has_seen_terms() const { return !seen_.term.empty(); }

 private:
  struct Node {
    NodeName name;
    std::int64_t start = 0;
    std::string role = "follower";
    std::int64_t term = 0, commit = 0, offered_commit = 0;
  };

  void change(std::size_t node, const char* role, std::int64_t term, Instant now);

  const RaftNames given_;
  RaftNames seen_;
  std::vector<Node> nodes_;
  std::vector<SystemEvent> samples_;
};

}  // namespace faultline::maelstrom
