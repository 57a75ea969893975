// The bundled Raft under its simulator's faults, read from the frames that raftd would send.
#include <faultline/raft/frame.hpp>

#include <gtest/gtest.h>

#include "adapters/features/suite/messages/decoder.hpp"
#include "tap.hpp"
#include "tests/adapters/raft/core/simulator.hpp"

namespace faultline::raft_check::test {
namespace {

class SimulatorTap final : public raft::test::Observer {
 public:
  SimulatorTap(std::uint64_t seed, bool pairs_replies) : tap_(seed, 8), pairs_replies_(pairs_replies) {
    decoder_->read(true, "FLRAFT1\n" + std::string(24, '\0'));
  }
  RuleChecker& checker() { return tap_.checker(); }

  std::function<void()> sent(const raft::Message& message) override {
    const RaftMessage meaning = meaning_of(message);
    const NodeIndex from = message.from.value, to = message.to.value;
    const Call call = meaning.is_reply ? call_of(to, from, meaning) : call_of(from, to, meaning);
    const bool is_paired = pairs_replies_ && meaning.is_reply;
    const PacketPtr packet = tap_.send(from, to, meaning, is_paired ? request_of(call, meaning) : nullptr);
    return [this, packet, call] {
      tap_.deliver(*packet);
      if (!pairs_replies_ || packet->observation.message.is_reply) return;
      // raftd numbers no requests, so the pairing is certain only if a single one fits.
      if (!requests_.try_emplace(call, packet).second) requests_[call] = nullptr;
    };
  }
  void proposed(raft::NodeId leader, const raft::Proposal& proposal) override {
    if (proposal.outcome == raft::Outcome::accepted)
      writes_[{leader, proposal.term, proposal.index}] = checker().begin_write();
  }
  void stepped(const raft::test::Node& node) override {
    for (std::size_t& seen = applied_[node.id()]; seen < node.history().size(); ++seen) {
      const raft::Entry& entry = node.history()[seen];
      const auto write = writes_.extract({node.id(), entry.term, entry.index});
      if (!write.empty()) checker().acknowledge_write(write.mapped(), {});
    }
  }
  void lost_power(raft::NodeId node) override { checker().lose_power(node.value); }
  void restarted(raft::NodeId node, bool is_wiped) override {
    checker().restart(node.value, is_wiped);
    applied_.erase(node);
  }
  void changed_members() override { checker().note_member_change(); }

 private:
  using Call = std::tuple<NodeIndex, NodeIndex, RaftMessage::Kind, std::int64_t, std::int64_t, std::int64_t>;

  static Call call_of(NodeIndex caller, NodeIndex callee, const RaftMessage& message) {
    const std::int64_t term = message.term.value_or(0);
    if (message.kind != RaftMessage::Kind::append) return {caller, callee, message.kind, term, 0, 0};
    const std::int64_t previous = message.answered_index.value_or(message.position.value_or(LogPosition()).index);
    return {caller, callee, message.kind, term, previous, message.match.value_or(message.last_index())};
  }

  [[nodiscard]] PacketPtr request_of(Call call, const RaftMessage& reply) const {
    if (reply.kind != RaftMessage::Kind::vote && reply.accepts != true) return nullptr;
    // A refused vote has the voter's term, and is taken to answer the candidate's latest request.
    for (std::int64_t& term = std::get<3>(call); term > 0; --term) {
      if (requests_.contains(call)) return requests_.at(call);
      if (reply.accepts == true) break;
    }
    return nullptr;
  }

  RaftMessage meaning_of(const raft::Message& message) {
    const std::string payload = raft::encode(raft::Frame{message.from, message.to, message});
    std::string length;
    for (unsigned shift = 0; shift < 32; shift += 8) length.push_back(static_cast<char>(payload.size() >> shift));
    return decoder_->read(true, length + payload).messages.at(0).meaning.value_or(RaftMessage());
  }

  Tap tap_;
  bool pairs_replies_;
  std::unique_ptr<wire::Formats> formats_ = wire::Formats::open({}).value();
  std::unique_ptr<wire::Decoder> decoder_ = formats_->new_connection();
  std::map<Call, PacketPtr> requests_;
  std::map<std::tuple<raft::NodeId, raft::Term, raft::LogIndex>, std::uint64_t> writes_;
  std::map<raft::NodeId, std::size_t> applied_;
};

TEST(BundledRaft, BreaksNoRuleHoweverLateItsMessagesAreRead) {
  MessageSummary sum;
  for (const std::uint64_t seed : seeds_up_to(24)) {
    SimulatorTap tap(seed, /*pairs_replies=*/seed % 2 == 0);
    const auto result = raft::test::simulate({.seed = seed,
                                              .chaos = std::chrono::seconds(2),
                                              .client_slowdown = 10,
                                              .pre_vote = seed % 3 == 0,
                                              .observer = &tap});
    EXPECT_GT(result.committed, 0U) << "seed " << seed;
    for (const RuleViolation& violation : final_violations(tap.checker()))
      ADD_FAILURE() << reproduction(seed, violation);
    EXPECT_EQ(tap.checker().summary().problem, "") << "seed " << seed;
    sum.add(tap.checker().summary());
  }
  for (const RaftRuleInfo& rule : raft_rules()) EXPECT_GT(sum.checks[std::string(rule.id)], 0) << rule.id;
}

}  // namespace
}  // namespace faultline::raft_check::test
