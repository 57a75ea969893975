#include <faultline/raft/frame.hpp>

#include "reading.hpp"

namespace faultline::wire::captures {
namespace {

RaftMessage last_meaning(const Capture& capture) {
  const auto formats = demo_formats();
  const auto decoder = formats->new_connection();
  Decoded decoded;
  for (const Packet& packet : capture) decoded = decoder->read(packet.forth, packet.bytes);
  EXPECT_EQ(decoded.problem, "");
  return decoded.messages.at(decoded.messages.size() - 1).meaning.value_or(RaftMessage());
}

RaftMessage from_etcd(const std::string& message) {
  return last_meaning({{true, fmt::format("POST /raft HTTP/1.1\r\nX-Etcd-Cluster-Id: 1\r\nContent-Length: {}\r\n\r\n{}",
                                          message.size(), message)}});
}

TEST(Etcd, ARejectionNamesTheIndexThatItAnswers) {
  const RaftMessage reply = from_etcd("\x08\x04\x20\x02\x30\x07\x50\x01");
  EXPECT_EQ(reply.accepts, false);
  EXPECT_EQ(reply.answered_index, 7);
  EXPECT_FALSE(reply.match);
}

TEST(Etcd, TheReplyToADeposedLeaderAcceptsNothing) {
  EXPECT_EQ(from_etcd("\x08\x04\x20\x05"),
            (RaftMessage{.kind = RaftMessage::Kind::append, .is_reply = true, .term = 5}));
}

TEST(Etcd, EmptyAndMissingDataAreTheSameEntry) {
  const auto entries = from_etcd("\x08\x03\x3a\x00\x3a\x02\x22\x00\x3a\x03\x22\x01x\x3a\x02\x08\x02"s).entries;
  EXPECT_EQ(entries.at(0), entries.at(1));
  EXPECT_NE(entries.at(0), entries.at(2));
  EXPECT_TRUE(entries.at(3).changes_members);
}

std::string msgpack_map(std::initializer_list<std::pair<std::string, std::string>> fields) {
  std::string bytes = big_endian(0x80 + fields.size(), 1);
  for (const auto& [key, value] : fields) bytes.append(big_endian(0xa0 + key.size(), 1)).append(key).append(value);
  return bytes;
}

std::string hashicorp_append(const std::string& entry) {
  return '\0' + msgpack_map({{"ProtocolVersion", "\3"}, {"Term", "\2"}, {"Entries", "\x91" + entry}});
}

TEST(Hashicorp, OnlyTheLogOrTheTermMakesARefusal) {
  const auto accepts = [](const std::string& error, const std::string& term, const std::string& has_other_log) {
    const std::string reply = msgpack_map({{"Success", "\xc2"}, {"Term", term}, {"NoRetryBackoff", has_other_log}});
    return last_meaning({{true, hashicorp_append("\x80")}, {false, error + reply}}).accepts;
  };
  EXPECT_EQ(accepts("\xa0", "\2", "\xc3"), false);
  EXPECT_EQ(accepts("\xa0", "\3", "\xc2"), false);
  EXPECT_EQ(accepts("\xa0", "\2", "\xc2"), std::nullopt);
  EXPECT_EQ(accepts("\xa1x", "\3", "\xc3"), std::nullopt);
}

TEST(Hashicorp, EveryConfigurationButTheFirstChangesMembers) {
  for (const std::string index : {"\1", "\2"}) {
    const auto append = last_meaning({{true, hashicorp_append(msgpack_map({{"Index", index}, {"Type", "\5"}}))}});
    EXPECT_EQ(append.entries.at(0).changes_members, index == "\2");
  }
}

std::string from_raftd(const raft::Body& body) {
  const std::string frame = raft::encode(raft::Frame{{1}, {2}, raft::Message{{1}, {2}, {3}, {1}, body}});
  std::string length = big_endian(frame.size(), 4);
  std::ranges::reverse(length);
  return read_forth("FLRAFT1\n" + std::string(24, '\1') + length + frame);
}

TEST(Raftd, ItsMessagesHaveTheirMeanings) {
  EXPECT_TRUE(has(from_raftd(raft::Append{{4}, {2}, {1}, 0, {{.term = {3}, .index = {5}}}}),
                  R"({"commit":1,"entries":1,"log_index":4,"log_term":2,"term":3} = append t3)"));
  EXPECT_TRUE(has(from_raftd(raft::AppendReply{true, {4}, {5}}), R"({"accepts":true,"answered_index":4,"match":5,)"));
  EXPECT_TRUE(has(from_raftd(raft::AppendReply{false, {4}}), R"({"accepts":false,"answered_index":4,"term":3})"));
  EXPECT_TRUE(has(from_raftd(raft::VoteRequest{.pre = true}), "= pre-vote\n"));
  EXPECT_TRUE(has(from_raftd(raft::TimeoutNow{}), "null = other"));
}

TEST(Raftd, ANewTermAndAPartialSnapshotAreNoRefusals) {
  EXPECT_TRUE(has(from_raftd(raft::AppendReply{}), R"({"term":3} = append reply)"));
  EXPECT_TRUE(has(from_raftd(raft::SnapshotReply{.index = {9}}), R"({"answered_index":9,"term":3} = snapshot reply)"));
}

}  // namespace
}  // namespace faultline::wire::captures
