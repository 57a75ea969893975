// Fact: something that a step has seen happen, by a status, a message at the gate or a receipt. Pure.
//
// A script names the fact without which its rule was never put to the test. It does not say how that is observed.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace faultline::suite {

enum class Fact : std::uint8_t {
  concurrent_writes,
  write_taken,
  value_repeated,
  client_waited,
  stale_node_asked,
  write_resent,
  read_arrived,
  read_at_leader,
  read_at_deposed_leader,
  second_vote_requested,
  vote_requested,
  late_vote,
  minority_campaigned,
  challenged,
  higher_term_heard,
  leader_heard,
  messages_exchanged,
  late_message,
  connection_broken,
  majority_committed,
  caught_up,
  snapshot_taken,
  snapshot_overtaken,
  restarted,
  power_lost_after_write,
  power_lost_during_write,
  write_torn,
  disk_failed,
  change_arrived,
  transfer_failed,
  transfer_arrived,
  each_call_struck,
  upgraded,
  clock_skewed,
  join_disturbed,
};

inline std::string_view text_of(Fact fact) {
  static constexpr auto texts = std::to_array<std::string_view>({
      "concurrent writes were acknowledged",
      "a leader took a write",
      "a leader without a majority was sent the value that its key already had",
      "a client still waited when its leader was deposed",
      "the operation reached a node that had not applied the last write",
      "a write that was sent again was acknowledged",
      "a read reached the node",
      "a read reached the leader",
      "a read reached a deposed leader that still claimed to lead",
      "the voter was asked for a real vote in the same term",
      "a voter that was free to vote was asked",
      "the old vote reached the candidate in its next election",
      "a minority tried to elect a leader",
      "a follower asked for a vote while the leader still led",
      "the leader stepped down at a reply of a higher term",
      "a request of the leader arrived while it still claimed to lead",
      "the leader and its follower exchanged messages",
      "a delayed message reached its receiver",
      "a message was lost with its connection",
      "the remaining nodes committed a write",
      "the follower caught up",
      "a node took a snapshot",
      "a follower was sent a snapshot while it wrote its own",
      "the node was stopped, and started again",
      "the node lost power after a write had counted on it",
      "the node lost power while it stored a write",
      "a node read a file that a power loss had torn",
      "a write to the disk failed",
      "the leader got the member change while it led",
      "the leader stayed in office after a transfer",
      "the leader got the request for a transfer while it led",
      "a node crashed at each of its file calls in turn",
      "a node started with another version",
      "the clock was skewed for the nodes, except for any direct system call that reads it",
      "the new member was still joining",
  });
  static_assert(texts.size() == static_cast<std::size_t>(Fact::join_disturbed) + 1);
  return texts.at(static_cast<std::size_t>(fact));
}

}  // namespace faultline::suite
