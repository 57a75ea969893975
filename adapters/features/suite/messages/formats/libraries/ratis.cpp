#include "ratis.hpp"

#include <fmt/format.h>

#include "adapters/features/suite/messages/formats/grpc/protobuf.hpp"

namespace faultline::wire::formats {
namespace {

// Reads a TermIndexProto, or the same two fields of an entry. No entry has the term 0.
LogPosition ratis_position(std::string_view bytes) {
  const std::int64_t term = raft_number(find_field(bytes, 1).bits);
  return {term, term == 0 ? -1 : raft_number(find_field(bytes, 2).bits)};
}

RaftMessage::Entry ratis_entry(std::string_view bytes) {
  enum : std::uint8_t { command = 3, configuration = 4, log_data = 1, old_peers = 2 };
  // Each new leader repeats the configuration. A change always begins with a joint one.
  return {.term = ratis_position(bytes).term,
          .digest = digest_of_bytes(find_field(find_field(bytes, command).bytes, log_data).bytes),
          .changes_members = find_field(find_field(bytes, configuration).bytes, old_peers).number != 0};
}

RaftMessage ratis_append(std::string_view bytes) {
  enum : std::uint8_t { previous_log = 3, entries, leader_commit };
  const LogPosition previous = ratis_position(find_field(bytes, previous_log).bytes);
  RaftMessage append{.kind = RaftKind::append, .position = previous};
  for (Cursor cursor(bytes); cursor.left() > 0;) {
    const WireField field = next_field(cursor);
    if (field.number != entries) continue;
    add_entry(append, ratis_entry(field.bytes));
    if (ratis_position(field.bytes).index != append.last_index())
      unreadable("an append of Ratis does not name the entry before its own");
  }
  if (append.last_index() < 0) return {.kind = RaftKind::heartbeat};
  // The commit index is capped at the last entry, so only a smaller one is certainly the leader's.
  const auto commit = static_cast<std::int64_t>(find_field(bytes, leader_commit).bits);
  if (commit >= 0 && commit < append.last_index()) append.commit = commit;
  return append;
}

RaftMessage ratis_vote(std::string_view bytes) {
  enum : std::uint8_t { last_entry = 3, pre_vote };
  return {.kind = find_field(bytes, pre_vote).bits != 0 ? RaftKind::pre_vote : RaftKind::vote,
          .position = ratis_position(find_field(bytes, last_entry).bytes)};
}

RaftMessage ratis_snapshot(bool forth, std::string_view bytes) {
  enum : std::uint8_t { leader_term = 2, snapshot_chunk, term_index };
  if (!forth) return {.kind = RaftKind::snapshot, .is_reply = true};
  const WireField chunk = find_field(bytes, snapshot_chunk);
  if (chunk.number == 0) unreadable("a state machine of Ratis fetches its snapshots by itself");
  return {.kind = RaftKind::snapshot,
          .term = raft_number(find_field(bytes, leader_term).bits),
          .position = ratis_position(find_field(chunk.bytes, term_index).bytes)};
}

}  // namespace

WireMessage RatisCalls::message_of(bool forth, std::uint64_t stream, std::string_view name, std::string_view payload) {
  enum : std::uint8_t { rpc_header = 1, term = 2, append_result = 4 };
  enum : std::uint8_t { group_id = 3, call_id = 4, success = 15 };
  enum : std::uint8_t { appended, not_leader };
  const std::string_view method = name.substr(name.find('/') + 1);
  const bool is_vote = method == "requestVote", is_snapshot = method == "installSnapshot";
  if (!is_vote && !is_snapshot && method != "appendEntries") return library_message(method, {.is_reply = !forth});
  const std::string_view header = find_field(payload, rpc_header).bytes;
  const auto in_group = [&](RaftMessage meaning) {
    meaning.group = fmt::format("{:x}", digest_of_bytes(find_field(header, group_id).bytes) >> 16U);
    return meaning;
  };
  if (is_snapshot) return library_message(method, in_group(ratis_snapshot(forth, payload)));

  const std::pair key(stream, is_vote ? 0 : find_field(header, call_id).bits);
  if (forth) {
    RaftMessage request = in_group(is_vote ? ratis_vote(payload) : ratis_append(payload));
    request.term = raft_number(find_field(payload, term).bits);
    check_open_calls(open_.size() + 1);
    open_[key] = {++calls_, request.kind, request.term};
    return call_message(calls_, method, std::move(request));
  }
  const auto call = open_.extract(key);
  if (call.empty()) unreadable("a reply has no request");
  RaftMessage reply =
      in_group({.kind = call.mapped().kind, .is_reply = true, .term = raft_number(find_field(payload, term).bits)});
  const std::uint64_t result = find_field(payload, append_result).bits;
  if (is_vote) {
    reply.accepts = find_field(header, success).bits != 0;
  } else if (result == not_leader) {
    if (reply.term > call.mapped().term) reply.accepts = false;
  } else {
    // The reply has the term from before the follower adopted the leader's. INCONSISTENCY is no refusal, because it is
    // also the answer during a snapshot's installation, and to entries that are already committed.
    reply.term = std::max(reply.term, call.mapped().term);
    if (result == appended) reply.accepts = true;
  }
  return call_message(call.mapped().number, method, std::move(reply));
}

void RatisCalls::forget(std::uint64_t stream) {
  open_.erase(open_.lower_bound({stream, 0}), open_.lower_bound({stream + 1, 0}));
}

}  // namespace faultline::wire::formats
