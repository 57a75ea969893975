// raftd's connections, as adapters/raft/daemon/peers.hpp describes them.
#include <faultline/raft/frame.hpp>

#include "libraries.hpp"

namespace faultline::wire::formats {
namespace {

LogPosition raftd_position(raft::Term term, raft::LogIndex index) {
  return {raft_number(term.value), raft_number(index.value)};
}

RaftMessage raftd_append(const raft::Append& append) {
  RaftMessage meaning{.kind = RaftKind::append,
                      .position = raftd_position(append.prev_term, append.prev_index),
                      .commit = raft_number(append.commit.value)};
  for (const raft::Entry& entry : append.entries) {
    // The first entry names the initial members.
    add_entry(meaning, {.term = raft_number(entry.term.value),
                        .digest = digest_of_bytes(entry.data) + static_cast<std::uint64_t>(entry.kind),
                        .changes_members = entry.kind == raft::EntryKind::config && entry.index.value > 1});
  }
  return meaning;
}

RaftMessage raftd_append_reply(const raft::AppendReply& reply) {
  RaftMessage meaning{.kind = RaftKind::append, .is_reply = true};
  // An empty reply only tells a deposed leader the new term. It answers no request of that term.
  if (reply == raft::AppendReply{}) return meaning;
  meaning.accepts = reply.accepted;
  meaning.answered_index = raft_number(reply.prev_index.value);
  if (reply.accepted) meaning.match = raft_number(reply.match.value);
  return meaning;
}

RaftMessage raftd_meaning(const raft::Body& body) {
  if (const auto* append = std::get_if<raft::Append>(&body)) return raftd_append(*append);
  if (const auto* reply = std::get_if<raft::AppendReply>(&body)) return raftd_append_reply(*reply);
  if (const auto* vote = std::get_if<raft::VoteRequest>(&body))
    return {.kind = vote->pre ? RaftKind::pre_vote : RaftKind::vote,
            .position = raftd_position(vote->last_term, vote->last_index)};
  if (const auto* reply = std::get_if<raft::VoteReply>(&body))
    return {.kind = reply->pre ? RaftKind::pre_vote : RaftKind::vote, .is_reply = true, .accepts = reply->granted};
  if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&body))
    return {.kind = RaftKind::snapshot, .position = raftd_position(chunk->snapshot.term, chunk->snapshot.index)};
  if (const auto* reply = std::get_if<raft::SnapshotReply>(&body)) {
    const std::int64_t index = raft_number(reply->index.value);
    if (!reply->installed) return {.kind = RaftKind::snapshot, .is_reply = true, .answered_index = index};
    return {.kind = RaftKind::snapshot, .is_reply = true, .accepts = true, .match = index, .answered_index = index};
  }
  return {};
}

WireMessage raftd_message(const raft::Word& word) {
  if (std::holds_alternative<raft::Forward>(word)) return library_message("forward", {});
  if (std::holds_alternative<raft::Refused>(word)) return library_message("forward-refused", {});
  if (std::holds_alternative<raft::Introduction>(word)) return library_message("introduction", {});
  const auto* message = std::get_if<raft::Message>(&word);
  if (message == nullptr) return library_message("lease", {});
  RaftMessage meaning = raftd_meaning(message->body);
  if (meaning.kind != RaftKind::other) meaning.term = raft_number(message->term.value);
  WireMessage read = library_message(raft::kind_of(*message), std::move(meaning));
  if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&message->body)) {
    read.is_first_chunk = chunk->offset == 0;
    read.is_last_chunk = chunk->offset + chunk->bytes.size() >= chunk->snapshot.size;
  }
  return read;
}

class RaftdReader final : public Reader {
 public:
  [[nodiscard]] std::string_view format() const override { return "raftd"; }

 private:
  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    constexpr std::size_t greeting_size = 32;
    constexpr LengthPrefix prefix{.is_big_endian = false};
    if (!forth) unreadable(unknown_format);
    if (!is_greeted_) {
      is_greeted_ = bytes.size() >= greeting_size;
      return is_greeted_ ? greeting_size : 0;
    }
    const auto payload = prefix.payload(bytes);
    if (!payload) return 0;
    if (raft::Frame frame; raft::decode_frame(*payload, frame)) {
      decoded.messages.push_back(raftd_message(frame.word));
    } else {
      note_problem(decoded, "a frame of raftd is corrupt, or of another version");
    }
    return prefix.header + payload->size();
  }

  bool is_greeted_ = false;
};

}  // namespace

std::unique_ptr<Reader> new_raftd_reader() { return std::make_unique<RaftdReader>(); }

}  // namespace faultline::wire::formats
