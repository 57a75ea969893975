// The situations in which a message can find a Raft node, and in which a correct node must act differently or must
// still remember something. checker/raft recognises them. Pure.
//
// They follow from figures 2 and 13 of the Raft paper, and from chapter 4 and section 9.6 of Ongaro's thesis. Runs store
// the ids, so an id never changes its meaning.
//
// To add one, write its row here, its condition into checker/raft/situations.cpp, and an exchange into
// tests/checker/raft/situations_test.cpp.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace faultline {

struct RaftSituation {
  std::string_view id, sentence;
};

// clang-format off
inline constexpr auto raft_situations = std::to_array<RaftSituation>({
    // Requests for votes: §5.2 and §5.4.1.
    {"vote-older-term", "A candidate of an older term asks for a vote."},
    {"vote-at-leader", "A candidate of a newer term asks a leader for its vote."},
    {"vote-at-candidate", "A candidate of a newer term asks another candidate for its vote."},
    {"vote-same-term", "A candidate asks a node that knows its term, and has not voted in it."},
    {"vote-rival", "A rival asks a node that has voted in that term."},
    {"vote-rival-at-winner", "A rival asks the winner of that term."},
    {"vote-rival-after-append", "A rival asks a voter that already follows the winner."},
    {"vote-rival-after-restart", "A rival asks a voter that has restarted in that term."},
    {"vote-rival-after-install", "A rival asks a voter that has installed a snapshot in that term."},
    {"vote-rival-after-truncation", "A rival asks a voter that has truncated its log in that term."},
    {"vote-rival-after-compaction", "A rival asks a voter that has compacted its log in that term."},
    {"vote-equal-log", "A candidate's log ends with the same entry as the voter's."},
    {"vote-shorter-log", "A candidate's log is shorter than the voter's, and ends in the same term."},
    {"vote-longer-older-log", "A candidate's log is longer than the voter's, but ends in an older term."},
    {"vote-shorter-newer-log", "A candidate's log is shorter than the voter's, but ends in a newer term."},
    {"vote-compacted-log", "A candidate is behind a voter that has compacted its whole log."},
    {"vote-during-change", "A candidate asks a voter whose log has an uncommitted member change."},
    {"vote-disk-fails", "A candidate of a newer term asks a voter whose disk refuses writes."},
    {"pre-vote-at-leader", "A request for a pre-vote reaches a leader."},
    {"pre-vote-behind", "A node asks for a pre-vote, and its log is behind the voter's."},
    // Their replies.
    {"grant-older-term", "A vote from an earlier election reaches a candidate."},
    {"grant-at-winner", "A vote reaches a node that has already won that election."},
    {"grant-at-follower", "A vote reaches a node that has become a follower."},
    {"grant-late-pre-vote", "A pre-vote reaches a node that has begun the real election."},
    {"denial-newer-term", "A refused vote tells a candidate of a newer term."},
    // Appends and heartbeats: §5.1 and §5.3.
    {"append-older-term", "A leader of an older term sends an append."},
    {"append-older-term-at-leader", "An append of an older term reaches a leader."},
    {"append-older-term-after-restart", "An append of an older term reaches a node that has restarted in its term."},
    {"append-newer-term", "An append is the first that a follower hears of a newer term."},
    {"append-at-candidate", "An append reaches a candidate of the same term."},
    {"append-at-leader", "An append of a newer term reaches a leader."},
    {"append-beyond-log", "An append begins beyond the end of the log."},
    {"append-conflicts-older", "The entry before an append conflicts with one of an older term."},
    {"append-conflicts-newer", "The entry before an append conflicts with one of a newer term."},
    {"append-inside-snapshot", "An append's entries end inside the receiver's snapshot."},
    {"append-across-snapshot", "An append begins inside the receiver's snapshot, and brings new entries."},
    {"append-after-snapshot", "An append's entries begin right after the receiver's snapshot."},
    {"append-during-transfer", "Entries reach a node that has received only a part of a snapshot."},
    {"append-committed", "An append brings only entries that the receiver has committed."},
    {"append-matches", "An append's entries are all in the log, and uncommitted entries follow them."},
    {"append-overlaps", "An append brings some entries that the log has, and some new ones."},
    {"append-truncates", "An append replaces entries."},
    {"append-replaces-change", "An append replaces a member change."},
    {"append-replaces-write", "An append replaces entries of a former leader, while a client waits there."},
    {"append-commit-beyond", "An append's commit index lies beyond its end, and the log continues beyond that end."},
    {"append-commit-behind", "An append's commit index is lower than the receiver's."},
    // Their replies: §5.3, §5.4.2, and section 4.1 of the thesis.
    {"ack-at-deposed", "An acknowledgement reaches a node that no longer leads."},
    {"ack-older-term", "An acknowledgement of an older term reaches a node that leads again."},
    {"ack-overtaken", "An acknowledgement arrives after one for later entries."},
    {"ack-inherited-entries", "A follower acknowledges uncommitted entries of an earlier term, and none of this one."},
    {"ack-long-backlog", "A follower answers a new leader that has 20 or more uncommitted entries of earlier terms."},
    {"ack-change", "A follower acknowledges the leader's uncommitted member change."},
    {"ack-inherited-change", "A follower acknowledges an uncommitted member change of an earlier term."},
    {"refusal-newer-term", "A reply tells a leader of a newer term."},
    {"refusal-older-term", "A refusal of an older term reaches a node that leads again."},
    {"refusal-overtaken", "A refusal arrives after the follower has acknowledged that entry."},
    // Snapshots: §7.
    {"snapshot-older-term", "A leader of an older term sends a snapshot."},
    {"snapshot-older-term-ahead", "A snapshot of an older term is ahead of the receiver's commit index."},
    {"snapshot-newer-term", "A snapshot is the first that a node hears of a newer term."},
    {"snapshot-during-transfer", "A snapshot reaches a node that has received only a part of another."},
    {"snapshot-without-start", "A later part of a snapshot reaches a node that does not have its start."},
    {"snapshot-beyond-log", "A snapshot ends beyond the log."},
    {"snapshot-again", "A snapshot is the same as the receiver's own."},
    {"snapshot-older", "A snapshot is older than the receiver's own."},
    {"snapshot-committed", "A snapshot ends before the receiver's commit index."},
    {"snapshot-applied", "A snapshot is newer than the receiver's own, but ends before its commit index."},
    {"snapshot-matches", "A snapshot matches an uncommitted entry, and entries follow it."},
    {"snapshot-matches-end", "A snapshot matches the last entry of the log, which is uncommitted."},
    {"snapshot-conflicts-older", "A snapshot conflicts with an entry of an older term, and entries follow it."},
    {"snapshot-conflicts-newer", "A snapshot conflicts with an entry of a newer term."},
    {"snapshot-replaces-change", "A snapshot replaces an uncommitted member change."},
    {"snapshot-while-client-waits", "A former leader installs a snapshot while a client waits there."},
    // Their replies.
    {"installed-at-deposed", "The reply to a snapshot reaches a node that no longer leads."},
    {"installed-older-term", "The reply to a snapshot of an older term reaches a node that leads again."},
    {"installed-overtaken", "The reply to a snapshot arrives after an acknowledgement of later entries."},
    {"installed-after-next", "The reply to a snapshot arrives after the leader has taken its next one."},
});
// clang-format on

// A row of the table. An id that the table lacks does not compile.
struct RaftSituationId {
  consteval RaftSituationId(const char* id) {
    while (raft_situations.at(row).id != id) ++row;
  }
  [[nodiscard]] const RaftSituation& situation() const { return raft_situations.at(row); }
  bool operator==(const RaftSituationId&) const = default;

  std::size_t row = 0;
};

// By row: how many messages have met the situation so far.
using RaftSituationTally = std::array<std::uint64_t, raft_situations.size()>;

// By id: how many messages have met the situation. One that was not met is absent.
using RaftSituationCounts = std::map<std::string, std::uint64_t>;

}  // namespace faultline
