// The NetworkTransport of hashicorp/raft. A request is its type and a MessagePack map; a reply is an error text and a
// map. Replies come in the order of their requests. The bytes of a snapshot follow its request.
#include <array>
#include <list>

#include "libraries.hpp"
#include "msgpack.hpp"

namespace faultline::wire::formats {
namespace {

struct HashicorpRpc {
  std::string_view name;
  RaftKind kind;
};
constexpr std::array<HashicorpRpc, 5> hashicorp_rpcs{{{"AppendEntries", RaftKind::append},
                                                      {"RequestVote", RaftKind::vote},
                                                      {"InstallSnapshot", RaftKind::snapshot},
                                                      {"TimeoutNow", RaftKind::other},
                                                      {"RequestPreVote", RaftKind::pre_vote}}};

RaftMessage::Entry hashicorp_entry(Cursor& cursor) {
  enum : std::uint8_t { add_peer = 2, remove_peer = 3, configuration = 5 };
  RaftMessage::Entry entry;
  std::uint64_t type = 0, index = 0;
  for (auto left = next_msgpack_item(cursor).children / 2; left > 0; --left) {
    const std::string_view key = next_msgpack_value(cursor).bytes;
    const MsgpackItem value = next_msgpack_value(cursor);
    if (key == "Term") entry.term = raft_number(value.number);
    if (key == "Index") index = value.number;
    if (key == "Type") type = value.number;
    // A log store need not keep AppendedAt and Extensions, so they are not part of the digest.
    if (key == "Data") entry.digest = digest_of_bytes(value.bytes);
  }
  entry.digest += type;
  // The first entry names the initial members.
  entry.changes_members = index > 1 && (type == add_peer || type == remove_peer || type == configuration);
  return entry;
}

class HashicorpReader final : public Reader {
 public:
  [[nodiscard]] std::string_view format() const override { return calls_ > 0 ? "hashicorp/raft" : ""; }

 private:
  struct Call {
    std::uint64_t number;
    HashicorpRpc rpc;
    std::optional<std::int64_t> term;
  };

  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    if (forth && snapshot_left_ > 0) {
      const std::size_t skipped = std::min<std::uint64_t>(snapshot_left_, bytes.size());
      snapshot_left_ -= skipped;
      return skipped;
    }
    const std::size_t size = scanners_[forth].size(bytes);
    if (size == 0) return 0;
    const Cursor cursor(bytes.substr(0, size));
    decoded.messages.push_back(forth ? request(cursor) : reply(cursor));
    return size;
  }

  WireMessage request(Cursor cursor) {
    const std::uint8_t type = cursor.byte();
    if (type >= hashicorp_rpcs.size()) unreadable(unknown_format);
    RaftMessage meaning{.kind = hashicorp_rpcs[type].kind};
    LogPosition position;
    bool has_version = false;
    for (auto left = next_msgpack_item(cursor).children / 2; left > 0; --left) {
      const std::string_view key = next_msgpack_value(cursor).bytes;
      if (key == "Entries") {
        for (auto count = next_msgpack_item(cursor).children; count > 0; --count)
          add_entry(meaning, hashicorp_entry(cursor));
        continue;
      }
      const std::uint64_t number = next_msgpack_value(cursor).number;
      if (key == "ProtocolVersion") has_version = true;
      if (key == "Term") meaning.term = raft_number(number);
      if (key == "PrevLogEntry" || key == "LastLogIndex") position.index = raft_number(number);
      if (key == "PrevLogTerm" || key == "LastLogTerm") position.term = raft_number(number);
      if (key == "LeaderCommitIndex") meaning.commit = raft_number(number);
      if (key == "Size") snapshot_left_ = number;
    }
    // Other protocols, such as memberlist's, also send a type and a map.
    if (!has_version || (!meaning.term && meaning.kind != RaftKind::other)) unreadable(unknown_format);
    if (meaning.kind == RaftKind::append && position == LogPosition() && meaning.entries.empty() &&
        meaning.commit == 0) {
      meaning = {.kind = RaftKind::heartbeat, .term = meaning.term};
    } else if (meaning.kind != RaftKind::other) {
      meaning.position = position;
    }
    open_.push_back({++calls_, {hashicorp_rpcs[type].name, meaning.kind}, meaning.term});
    check_open_calls(open_.size());
    return call_message(calls_, hashicorp_rpcs[type].name, std::move(meaning));
  }

  WireMessage reply(Cursor cursor) {
    if (open_.empty()) unreadable("a reply has no request");
    const Call call = open_.front();
    open_.pop_front();
    RaftMessage meaning{.kind = call.rpc.kind, .is_reply = true};
    if (!next_msgpack_value(cursor).bytes.empty())
      return failed_call_message(call.number, call.rpc.name, call.rpc.kind);
    bool has_other_log = false;
    for (auto left = next_msgpack_item(cursor).children / 2; left > 0; --left) {
      const std::string_view key = next_msgpack_value(cursor).bytes;
      const std::uint64_t number = next_msgpack_value(cursor).number;
      if (key == "Term") meaning.term = raft_number(number);
      if (key == "Granted" || (key == "Success" && number != 0)) meaning.accepts = number != 0;
      if (key == "NoRetryBackoff") has_other_log = number != 0;
    }
    // Success is also false if the follower could not write to its disk, which is no refusal.
    if (!meaning.accepts && (has_other_log || meaning.term > call.term)) meaning.accepts = false;
    return call_message(call.number, call.rpc.name, std::move(meaning));
  }

  Directions<MsgpackPairScanner> scanners_;
  std::list<Call> open_;
  std::uint64_t calls_ = 0, snapshot_left_ = 0;
};

}  // namespace

// A type, a small map, and a short string as its first key.
Match match_hashicorp(std::string_view bytes) {
  Cursor cursor(bytes);
  if (cursor.byte() >= hashicorp_rpcs.size()) return Match::no;
  if (cursor.left() < 2) return Match::undecided;
  return (cursor.big_endian(2) & 0xf0e0U) == 0x80a0 ? Match::yes : Match::no;
}

std::unique_ptr<Reader> new_hashicorp_reader() { return std::make_unique<HashicorpReader>(); }

}  // namespace faultline::wire::formats
