// The messages of etcd-io/raft (raftpb/raft.proto), as etcd's rafthttp and adapters/features/stores/examples/etcd-raft frame them.
#include <zlib.h>

#include <array>

#include "adapters/features/suite/messages/formats/grpc/protobuf.hpp"
#include "libraries.hpp"

namespace faultline::wire::formats {
namespace {

struct RaftpbType {
  std::string_view name;
  RaftKind kind = RaftKind::other;
  bool is_reply = false;
};

RaftpbType raftpb_type(std::uint64_t number) {
  switch (number) {
    case 2: return {"MsgProp"};
    case 3: return {"MsgApp", RaftKind::append};
    case 4: return {"MsgAppResp", RaftKind::append, true};
    case 5: return {"MsgVote", RaftKind::vote};
    case 6: return {"MsgVoteResp", RaftKind::vote, true};
    case 7: return {"MsgSnap", RaftKind::snapshot};
    case 8: return {"MsgHeartbeat", RaftKind::heartbeat};
    case 9: return {"MsgHeartbeatResp", RaftKind::heartbeat, true};
    case 13: return {"MsgTransferLeader"};
    case 14: return {"MsgTimeoutNow"};
    case 15: return {"MsgReadIndex"};
    case 16: return {"MsgReadIndexResp"};
    case 17: return {"MsgPreVote", RaftKind::pre_vote};
    case 18: return {"MsgPreVoteResp", RaftKind::pre_vote, true};
    default: return {"raftpb.Message"};
  }
}

RaftMessage::Entry raftpb_entry(std::string_view bytes) {
  enum : std::uint8_t { type = 1, term = 2, data = 4 };
  const std::uint64_t entry_type = find_field(bytes, type).bits;
  return {.term = raft_number(find_field(bytes, term).bits),
          .digest = digest_of_bytes(find_field(bytes, data).bytes) + entry_type,
          .changes_members = entry_type != 0};
}

LogPosition raftpb_snapshot_position(std::string_view snapshot) {
  const std::string_view metadata = find_field(snapshot, 2).bytes;
  return {.term = raft_number(find_field(metadata, 3).bits), .index = raft_number(find_field(metadata, 2).bits)};
}

WireMessage raftpb_message(std::string_view bytes) {
  enum : std::uint8_t { type = 1, to, from, term, log_term, index, entries, commit, snapshot, reject };
  std::array<std::uint64_t, reject + 1> numbers{};
  RaftMessage meaning;
  for (Cursor cursor(bytes); cursor.left() > 0;) {
    const WireField field = next_field(cursor);
    if (field.number <= reject) numbers[field.number] = field.bits;
    if (field.number == entries) add_entry(meaning, raftpb_entry(field.bytes));
  }
  const auto [name, kind, is_reply] = raftpb_type(numbers[type]);
  if (kind == RaftKind::other) return library_message(name, {});
  if (kind == RaftKind::heartbeat && numbers[from] == 0 && numbers[to] == 0) return library_message("keep-alive", {});
  meaning.kind = kind;
  meaning.is_reply = is_reply;
  meaning.term = raft_number(numbers[term]);
  const LogPosition position{raft_number(numbers[log_term]), raft_number(numbers[index])};
  if (is_reply && kind != RaftKind::append) {
    meaning.accepts = numbers[reject] == 0;
  } else if (is_reply && numbers[reject] != 0) {
    meaning.accepts = false;
    meaning.answered_index = position.index;
  } else if (is_reply && position.index > 0) {
    // Without an index, it only tells a deposed leader the new term, although it does not reject.
    meaning.accepts = true;
    meaning.match = position.index;
  } else if (kind == RaftKind::snapshot) {
    meaning.position = raftpb_snapshot_position(find_field(bytes, snapshot).bytes);
  } else if (!is_reply && kind != RaftKind::heartbeat) {
    meaning.position = position;
  }
  // A heartbeat's commit is left out: it is capped at the follower's match, so the leader may never have had it.
  if (meaning.is_request(RaftKind::append)) meaning.commit = raft_number(numbers[commit]);
  return library_message(name, std::move(meaning));
}

constexpr LengthPrefix rafthttp_prefix{.width = 8};

class RafthttpReader : public Reader {
 public:
  [[nodiscard]] std::string_view format() const final { return "etcd"; }
};

// The body of POST /raft is one message.
class PipelineBody final : public RafthttpReader {
 public:
  explicit PipelineBody(std::uint64_t length) : length_(length) {}

 private:
  std::size_t step(bool, std::string_view bytes, Decoded& decoded) override {
    if (bytes.size() < checked_size(length_)) return 0;
    decoded.messages.push_back(raftpb_message(bytes));
    return bytes.size();
  }

  std::uint64_t length_;
};

// Each message stands behind its length. In a snapshot, the database follows the only message.
class MessageStream final : public RafthttpReader {
 public:
  explicit MessageStream(bool is_snapshot) : is_snapshot_(is_snapshot) {}

 private:
  std::size_t step(bool, std::string_view bytes, Decoded& decoded) override {
    if (is_in_database_) return bytes.size();
    const auto payload = rafthttp_prefix.payload(bytes);
    if (!payload) return 0;
    decoded.messages.push_back(raftpb_message(*payload));
    is_in_database_ = is_snapshot_;
    return rafthttp_prefix.header + payload->size();
  }

  bool is_snapshot_, is_in_database_ = false;
};

// In msgappv2, an append that continues the previous one is only a count, the entries and the commit index.
class AppendStream final : public RafthttpReader {
  enum Tag : std::uint8_t { keep_alive, continuation, whole };

  std::size_t step(bool, std::string_view bytes, Decoded& decoded) override {
    if (is_in_continuation_) return continue_append(bytes, decoded);
    Cursor cursor(bytes);
    const std::uint8_t tag = cursor.byte();
    if (tag == keep_alive) {
      decoded.messages.push_back(library_message("keep-alive", {}));
      return 1;
    }
    if (tag == continuation && next_.term) {
      if (cursor.left() < 8) return 0;
      entries_left_ = cursor.big_endian(8);
      is_in_continuation_ = true;
      return 9;
    }
    if (tag != whole) unreadable("etcd's stream msgappv2 has an unknown message");
    const auto payload = rafthttp_prefix.payload(cursor.rest());
    if (!payload) return 0;
    complete(raftpb_message(*payload), decoded);
    return 1 + rafthttp_prefix.header + payload->size();
  }

  std::size_t continue_append(std::string_view bytes, Decoded& decoded) {
    if (entries_left_ > 0) {
      const auto payload = rafthttp_prefix.payload(bytes);
      if (!payload) return 0;
      add_entry(next_, raftpb_entry(*payload));
      --entries_left_;
      return rafthttp_prefix.header + payload->size();
    }
    if (bytes.size() < 8) return 0;
    next_.commit = raft_number(Cursor(bytes).big_endian(8));
    is_in_continuation_ = false;
    complete(library_message("MsgApp", std::exchange(next_, {})), decoded);
    return 8;
  }

  void complete(WireMessage message, Decoded& decoded) {
    if (const auto& append = message.meaning; append && append->term)
      next_ = {
          .kind = RaftKind::append, .term = append->term, .position = LogPosition{*append->term, append->last_index()}};
    decoded.messages.push_back(std::move(message));
  }

  RaftMessage next_;
  bool is_in_continuation_ = false;
  std::uint64_t entries_left_ = 0;
};

// After a line of greeting, each message has its length and a checksum in front.
class EtcdExampleReader final : public Reader {
 public:
  [[nodiscard]] std::string_view format() const override { return "etcd-io/raft"; }

 private:
  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    constexpr LengthPrefix prefix{.width = 4, .is_big_endian = false, .header = 8};
    if (!forth) unreadable(unknown_format);
    if (!is_greeted_) {
      is_greeted_ = bytes.front() == '\n';
      return 1;
    }
    const auto payload = prefix.payload(bytes);
    if (!payload) return 0;
    // The checksum also shows that this is the example, and not another system with a similar greeting.
    const auto checksum = crc32_z(0, reinterpret_cast<const Bytef*>(payload->data()), payload->size());
    if ((checksum ^ 0xffffffffU) != Cursor(bytes.substr(4)).little_endian(4)) unreadable(unknown_format);
    decoded.messages.push_back(raftpb_message(*payload));
    return prefix.header + payload->size();
  }

  bool is_greeted_ = false;
};

}  // namespace

std::unique_ptr<Reader> new_rafthttp_reader(std::string_view name, const HttpHead& head) {
  const bool is_request = head.status == 0;
  if (is_request && name == "POST /raft") return std::make_unique<PipelineBody>(head.length.value_or(UINT64_MAX));
  if (is_request && name == "POST /raft/snapshot") return std::make_unique<MessageStream>(true);
  if (head.status != 200 || !name.starts_with("GET /raft/stream/")) return nullptr;
  if (name.starts_with("GET /raft/stream/message/")) return std::make_unique<MessageStream>(false);
  return std::make_unique<AppendStream>();
}

// The greeting is "SLOT ADDRESS\n". The first message begins with its type and its receiver.
Match match_etcd_example(std::string_view bytes) {
  constexpr std::size_t longest_greeting = 300;
  const std::string_view start = bytes.substr(0, longest_greeting);
  const std::size_t space = start.find_first_not_of("0123456789");
  if (space == 0 || (space != std::string_view::npos && start[space] != ' ')) return Match::no;
  const std::size_t end = start.find_first_of("\n{");
  if (end == std::string_view::npos) return start.size() < longest_greeting ? Match::undecided : Match::no;
  if (start.find(' ', space + 1) < end || start.find(':') > end) return Match::no;
  return match_start(bytes.substr(end), "\n????????\x08?\x10");
}

std::unique_ptr<Reader> new_etcd_example_reader() { return std::make_unique<EtcdExampleReader>(); }

}  // namespace faultline::wire::formats
