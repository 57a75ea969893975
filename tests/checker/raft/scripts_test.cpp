// Scripted messages: what looks wrong and is legal, how a violation is told, and the bounds on memory.
#include <gtest/gtest.h>

#include "history/notes/raft/raft_rules.hpp"
#include "tap.hpp"

namespace faultline::raft_check::test {
namespace {

class RaftScript : public testing::Test {
 protected:
  using Kind = RaftMessage::Kind;
  using Lines = std::vector<std::string>;

  RaftScript() {
    for (const char* name : {"n0", "n1", "n2"}) checker.node(name);
  }

  static RaftMessage vote(std::int64_t term, LogPosition end = {}) {
    return {.kind = Kind::vote, .term = term, .position = end};
  }
  static RaftMessage append(std::int64_t term, LogPosition after, const std::vector<std::int64_t>& terms,
                            std::int64_t commit = 0) {
    RaftMessage message{.kind = Kind::append, .term = term, .position = after, .commit = commit};
    for (const std::int64_t of_entry : terms) message.entries.push_back({.term = of_entry});
    return message;
  }

  Sent send(NodeIndex from, NodeIndex to, const RaftMessage& message, const std::shared_ptr<Request>& answers = {}) {
    Sent sent = checker.read({from, to, message, answers, checker.boot_of(from)});
    checker.delivered(sent);
    return sent;
  }
  void answer(const Sent& request, RaftMessage reply = {.accepts = true}) {
    reply.kind = request.message.kind;
    reply.is_reply = true;
    if (!reply.term) reply.term = request.message.term;
    send(request.arrow->to, request.arrow->from, reply, is_one_way ? nullptr : request.request);
  }
  void call(NodeIndex from, NodeIndex to, const RaftMessage& request, const RaftMessage& reply = {.accepts = true}) {
    answer(send(from, to, request), reply);
  }
  // The third node does not answer.
  void elect(NodeIndex candidate, NodeIndex voter, std::int64_t term, LogPosition end = {}) {
    send(candidate, 3 - candidate - voter, vote(term, end));
    call(candidate, voter, vote(term, end));
  }
  // n0 leads term 1, and n1 has acknowledged its entries 1 and 2.
  void replicate_two() {
    elect(0, 1, 1);
    call(0, 1, append(1, {}, {1, 1}), {.accepts = true, .match = 2});
  }
  Lines causes() {
    Lines signatures;
    for (const RuleViolation& violation : final_violations(checker)) signatures.push_back(signature_of(violation));
    return signatures;
  }

  RuleChecker checker;
  bool is_one_way = false;
};

TEST_F(RaftScript, EntriesOfTheBootstrapNeedNoLeader) {
  elect(0, 1, 2, {1, 3});
  call(0, 1, append(2, {1, 3}, {}));
  call(0, 2, append(2, {1, 3}, {2}, 3));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AReplyThatFitsNoRequestSuspendsTheRulesThatNeedAllMessages) {
  replicate_two();
  send(0, 1, append(1, {1, 2}, {1}));
  send(1, 0, {.kind = Kind::append, .is_reply = true, .accepts = true});
  send(0, 1, append(1, {1, 3}, {}, 3));
  EXPECT_EQ(causes(), Lines());
  for (const RaftRuleInfo& rule : raft_rules())
    EXPECT_EQ(checker.summary().suspended.contains(std::string(rule.id)), rule.needs_all_messages) << rule.id;
}

TEST_F(RaftScript, AnEmptyLogMayEndAtMinusOne) {
  elect(0, 1, 1, {-1, -1});
  call(0, 1, append(1, {-1, -1}, {1, 1}, -1));
  call(0, 1, append(1, {1, 1}, {}, 1));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, APreVoteOfAFutureTermBindsNoNode) {
  replicate_two();
  for (const NodeIndex candidate : {0U, 2U}) call(candidate, 1, {.kind = Kind::pre_vote, .term = 2});
  call(0, 1, append(1, {1, 2}, {1}));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AHeartbeatWithoutPositionSaysNothingOfTheLog) {
  replicate_two();
  call(0, 2, {.kind = Kind::heartbeat, .term = 1, .commit = 2});
  send(2, 1, vote(2));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AOneWayReplyMayAnswerTheShorterRequest) {
  is_one_way = true;
  replicate_two();
  const Sent shorter = send(0, 1, append(1, {1, 2}, {1}));
  send(0, 1, append(1, {1, 2}, {1, 1}));
  answer(shorter);
  send(1, 2, vote(2, {1, 3}));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AOneWayReplyMayAnswerTheLongerRequest) {
  is_one_way = true;
  replicate_two();
  send(0, 1, append(1, {1, 2}, {1}));
  call(0, 1, append(1, {1, 2}, {1, 1}));
  send(0, 1, append(1, {1, 4}, {}, 4));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AOneWayRefusalMayAnswerARequestOfAnOlderTerm) {
  is_one_way = true;
  replicate_two();
  elect(0, 1, 2, {1, 3});
  call(0, 1, append(2, {1, 2}, {1}), {.accepts = true, .match = 3});
  send(0, 1, append(2, {1, 3}, {}));
  call(0, 1, append(1, {1, 3}, {}), {.term = 2, .accepts = false, .answered_index = 3});
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, ACandidateThatSentBeforeItsSyncMayAskAgainWithALongerLog) {
  is_one_way = true;
  replicate_two();
  send(2, 1, vote(2));
  checker.lose_power(2);
  checker.restart(2, /*is_wiped=*/false);
  call(0, 2, append(1, {}, {1, 1}));
  call(2, 1, vote(2, {1, 2}));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, ACandidateMayAskItselfForAVote) {
  call(0, 0, vote(1));
  replicate_two();
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, TwoRepliesOfOneNodeHaveNoOrder) {
  replicate_two();
  const Sent old = send(0, 1, append(1, {1, 2}, {}));
  call(2, 1, vote(2, {1, 2}));
  answer(old);
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AnEntryThatEveryNodeHasMayBeCommittedInAnyTerm) {
  replicate_two();
  elect(0, 1, 2, {1, 3});
  for (const NodeIndex follower : {1U, 2U}) call(0, follower, append(2, {}, {1, 1, 1}));
  send(0, 1, append(2, {1, 3}, {}, 3));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, ALeaderMayLoseWhatItSentBeforeItsSync) {
  replicate_two();
  checker.lose_power(0);
  checker.restart(0, /*is_wiped=*/false);
  elect(0, 2, 2);
  call(0, 1, append(2, {}, {2}));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AFollowerMayTakeFewerEntries) {
  replicate_two();
  call(0, 2, append(1, {}, {1, 1}), {.accepts = true, .match = 1});
  call(0, 2, append(1, {1, 2}, {}), {.accepts = false});
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AFollowerMayRefuseBelowItsSnapshotAlsoAfterARestart) {
  replicate_two();
  call(0, 1, append(1, {1, 2}, {}, 2));
  elect(0, 1, 2, {1, 2});
  call(0, 1, append(2, {}, {1}));
  checker.restart(1, /*is_wiped=*/false);
  call(0, 1, append(2, {1, 1}, {}), {.accepts = false});
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, AMemberChangeSuspendsTheRulesThatCountAndSaysSo) {
  replicate_two();
  checker.fix_members();
  RaftMessage change = append(1, {1, 2}, {1}, 3);
  change.entries.front().changes_members = true;
  send(0, 1, change);
  EXPECT_EQ(causes(), Lines());
  EXPECT_EQ(checker.summary().suspended.at("commit-majority"), "the members changed");
}

TEST_F(RaftScript, AKnownMemberChangeKeepsTheRulesOfMajorities) {
  replicate_two();
  checker.fix_members();
  checker.note_known_member_change(1);
  RaftMessage change = append(1, {1, 2}, {1}, 3);
  change.entries.front().changes_members = true;
  send(0, 1, change);
  EXPECT_EQ(causes(), Lines{"commit-majority"});
}

TEST_F(RaftScript, ARemovalMayCommitWhatWasAlreadyAcknowledged) {
  send(0, checker.node("n3"), vote(1));
  call(0, 2, vote(1));
  replicate_two();
  checker.note_known_member_change(1);
  send(0, 1, append(1, {1, 2}, {}, 2));
  EXPECT_EQ(causes(), Lines());
  EXPECT_EQ(checker.summary().checks.at("commit-majority"), 1);
}

TEST_F(RaftScript, TheOldMajorityStaysEnoughAfterAVoterWasAdded) {
  replicate_two();
  checker.note_known_member_change(0);
  send(1, checker.node("n3"), vote(2, {1, 2}));
  elect(1, 0, 2, {1, 2});
  send(1, 0, append(2, {1, 2}, {}));
  EXPECT_EQ(causes(), Lines());
  EXPECT_EQ(checker.summary().checks.at("vote-majority"), 2);
}

TEST_F(RaftScript, RemovalsThatMayLeaveOneVoterSuspendTheRulesOfMajorities) {
  replicate_two();
  checker.note_known_member_change(2);
  send(0, 1, append(1, {1, 2}, {1}, 3));
  EXPECT_EQ(causes(), Lines());
  EXPECT_EQ(checker.summary().suspended.at("commit-majority"), "the members changed");
}

TEST_F(RaftScript, ALateVoteExplainsNoTermInWhichItsReceiverDidNotStand) {
  replicate_two();
  elect(1, 2, 2, {1, 2});
  send(1, 2, append(3, {1, 2}, {}));
  const std::vector<RuleViolation> violations = final_violations(checker);
  ASSERT_EQ(violations.size(), 1U);
  EXPECT_EQ(violations[0].rule, "vote-majority");
  EXPECT_EQ(violations[0].circumstance, "no-election");
}

TEST_F(RaftScript, AVoteForAShorterLogAfterALateSnapshotPointsAtTheSnapshot) {
  replicate_two();
  call(0, 1, {.kind = Kind::snapshot, .term = 1, .position = LogPosition{1, 1}});
  call(2, 1, vote(2, {1, 1}));
  const std::vector<RuleViolation> violations = final_violations(checker);
  ASSERT_EQ(violations.size(), 1U);
  EXPECT_EQ(violations[0].rule, "up-to-date-vote");
  EXPECT_EQ(violations[0].circumstance, "late-snapshot");
  EXPECT_EQ(where_to_look(violations[0]), info_of(RaftRule::entries_stay).advice);
}

TEST_F(RaftScript, AWipedNodeMayForgetEverything) {
  replicate_two();
  checker.restart(1, /*is_wiped=*/true);
  call(2, 1, vote(1));
  send(1, 2, vote(2));
  EXPECT_EQ(causes(), Lines());
}

TEST_F(RaftScript, SuspendedRulesAllowALeaderInEachGroup) {
  checker.suspend_all("the nodes run several Raft groups");
  replicate_two();
  elect(2, 1, 1);
  send(2, 1, append(1, {}, {1}, 9));
  EXPECT_EQ(causes(), Lines());
  EXPECT_EQ(checker.summary().untested().at("the nodes run several Raft groups").size(), raft_rules().size());
}

TEST_F(RaftScript, ARestartAfterBothMessagesIsNoInterruption) {
  elect(0, 1, 1);
  const Sent request = send(2, 1, vote(1));
  checker.restart(1, /*is_wiped=*/false);
  checker.read({1, 2, {.kind = Kind::vote, .is_reply = true, .accepts = true}, request.request, /*first_boot=*/0});
  EXPECT_EQ(causes(), Lines{"one-vote"});
}

TEST_F(RaftScript, AnEarlyAnswerHidesNoLaterCause) {
  replicate_two();
  checker.acknowledge_write(checker.begin_write(), {});
  elect(1, 2, 2, {1, 2});
  send(1, 2, append(2, {1, 2}, {}));
  call(0, 2, vote(2, {1, 3}));
  EXPECT_EQ(causes(), (Lines{"one-vote", "answer-after-commit"}));
}

TEST_F(RaftScript, Figure8IsToldWithItsMessagesLogsAndDamage) {
  elect(0, 1, 1);
  for (const NodeIndex follower : {1U, 2U}) call(0, follower, append(1, {}, {1}));
  elect(2, 1, 2, {1, 1});
  checker.read({2, 1, append(2, {1, 1}, {2}, 1)});
  elect(0, 1, 3, {1, 2});
  call(0, 1, append(3, {1, 1}, {1}, 1));
  checker.read({0, 1, append(3, {1, 2}, {}, 2)});
  elect(2, 1, 4, {2, 2});
  call(2, 1, append(4, {1, 1}, {2}, 1));

  const std::vector<RuleViolation> violations = final_violations(checker);
  ASSERT_EQ(violations.size(), 1U);
  const RuleViolation& found = violations.front();
  EXPECT_EQ(signature_of(found), "commit-of-its-term");
  EXPECT_EQ(found.sentence,
            "n0, the leader of term 3, committed entry 2, which is of term 1. No majority had acknowledged an entry of "
            "term 3.");
  Lines rows, logs;
  for (const auto& row : found.rows)
    rows.push_back(row.from + " " + row.to + " " + row.label + (row.is_wrong ? ": " + row.remark : ""));
  for (const auto& log : found.logs) logs.push_back(log.node + testing::PrintToString(log.terms) + log.remark);
  EXPECT_EQ(rows,
            (Lines{"n0 n1 RequestVote, term 3", "n1 n0 granted, term 3", "n0 n1 Append 2 of term 1, commit 1",
                   "n1 n0 accepted, term 3", "n0 n1 Heartbeat after 2, term 3, commit 2: commits an entry of term 1"}));
  EXPECT_EQ(logs, (Lines{"n0{ 1, 1 }led term 3", "n1{ 1, 1 }", "n2{ 1, 2 }led term 2"}));
  EXPECT_EQ(found.marked, std::vector<std::int64_t>{2});
  EXPECT_EQ(found.followed, Lines{"n2 won term 4, and replaced entry 2."});
  EXPECT_TRUE(found.did_damage);
}

std::size_t items_in(const Knowledge& known) {
  std::size_t items = known.terms.size() + known.entries.size();
  for (const NodeKnowledge& node : known.nodes) items += node.offered.size() + node.first_appends.size();
  for (const auto& [number, term] : known.terms) items += term.log.size() + term.first_requests.size();
  return items;
}

TEST_F(RaftScript, TenTimesTheMessagesAndTermsLeaveTheKnowledgeBounded) {
  LogPosition end;
  std::vector<std::weak_ptr<const Arrow>> appends;  // They show what chains of pointers keep alive.
  const auto size_after = [&](std::int64_t terms) {
    for (std::int64_t term = end.term + 1; term <= terms; ++term) {
      elect(0, 1, term, end);
      const Sent sent = send(0, 1, append(term, end, std::vector(8, term), end.index));
      answer(sent);
      appends.emplace_back(sent.arrow);
      end = {term, end.index + 8};
    }
    std::erase_if(appends, [](const auto& arrow) { return arrow.expired(); });
    return items_in(checker.known()) + appends.size();
  };
  constexpr std::int64_t enough_terms = Knowledge::most_terms + 10;
  const std::size_t full = size_after(enough_terms);
  EXPECT_EQ(size_after(10 * enough_terms), full);
  EXPECT_EQ(causes(), Lines());
  EXPECT_TRUE(checker.summary().suspended.empty());
}

TEST_F(RaftScript, ACommitThatRestsOnAFalseClaimPointsAtTheFollower) {
  replicate_two();
  call(0, 1, append(1, {1, 2}, {}), {.accepts = true, .match = 4});
  send(0, 2, append(1, {1, 2}, {1, 1}, 4));
  const RuleViolation violation = final_violations(checker).at(0);
  EXPECT_TRUE(violation.sentence.starts_with(
      "n1 claimed to have the leader's entries up to 4, but had been sent them only up to 2. Then n0"))
      << violation.sentence;
  EXPECT_TRUE(where_to_look(violation).starts_with("Look at the index that a follower reports"));
}

}  // namespace
}  // namespace faultline::raft_check::test
