// An exchange for each situation, exchanges that only seem to meet one, and a comparison with what servers count.
#include <gtest/gtest.h>

#include <iostream>

#include "textbook.hpp"

namespace faultline::raft_check::test {
namespace {

// Three nodes whose transport pairs replies with requests.
struct Exchange {
  using Kind = RaftMessage::Kind;
  using Terms = std::vector<std::int64_t>;
  static constexpr std::int64_t change = 100;  // Added to the term of an entry, it makes that a member change.

  Exchange() {
    for (const char* name : {"n0", "n1", "n2"}) checker.node(name);
  }

  static RaftMessage vote(std::int64_t term, LogPosition end = {}) {
    return {.kind = Kind::vote, .term = term, .position = end};
  }
  static RaftMessage pre_vote(std::int64_t term, LogPosition end = {}) {
    return {.kind = Kind::pre_vote, .term = term, .position = end};
  }
  static RaftMessage append(std::int64_t term, LogPosition after, const Terms& terms = {}, std::int64_t commit = 0) {
    RaftMessage message{.kind = Kind::append, .term = term, .position = after, .commit = commit};
    for (const std::int64_t one : terms)
      message.entries.push_back({.term = one % change, .changes_members = one > change});
    return message;
  }
  static RaftMessage snapshot(std::int64_t term, LogPosition last) {
    return {.kind = Kind::snapshot, .term = term, .position = last};
  }

  Sent send(NodeIndex from, NodeIndex to, const RaftMessage& message, const std::shared_ptr<Request>& answers = {}) {
    return checker.read({from, to, message, answers, checker.boot_of(from), now, {}, std::exchange(hints, {})});
  }
  void deliver(const Sent& sent) { checker.delivered(sent, {now}); }
  Sent reply_to(const Sent& request, bool accepts = true, std::int64_t term = 0) {
    const RaftMessage reply{.kind = request.message.kind,
                            .is_reply = true,
                            .term = term > 0 ? term : request.message.term,
                            .accepts = accepts};
    return send(request.arrow->to, request.arrow->from, reply, request.request);
  }
  // Returns the reply, which is not yet delivered.
  Sent ask(NodeIndex from, NodeIndex to, const RaftMessage& message, bool accepts = true, std::int64_t term = 0) {
    const Sent request = send(from, to, message);
    deliver(request);
    return reply_to(request, accepts, term);
  }
  // The receiver then sends something that changes nothing, and so shows that it has run.
  void hand_over(const Sent& reply, std::int64_t term) {
    deliver(reply);
    send(reply.arrow->to, reply.arrow->from, pre_vote(term));
  }
  void elect(NodeIndex candidate, NodeIndex voter, std::int64_t term, LogPosition end = {}) {
    deliver(ask(candidate, voter, vote(term, end)));
    send(candidate, voter, append(term, end));
  }
  // n0 leads term 1, and n1 has its entries.
  void replicate(const Terms& terms = {1, 1, 1, 1}, std::int64_t commit = 0) {
    elect(0, 1, 1);
    ask(0, 1, append(1, {}, terms, commit));
  }
  // n0 leads term 2 with the entries of replicate().
  void lead_again(std::int64_t last = 4) { elect(0, 2, 2, {1, last}); }
  // n0 leads term 2, and n1 has its entries 1 to 4.
  void diverge() {
    elect(0, 1, 2);
    ask(0, 1, append(2, {}, {2, 2, 2, 2}));
  }
  void show_compaction(NodeIndex node, std::int64_t index) {
    now += std::chrono::milliseconds(1);
    checker.situations().see_status(node, {.snapshot = index}, now);
  }
  void compact(NodeIndex node, std::int64_t index) {
    show_compaction(node, 0);
    show_compaction(node, index);
  }
  void send_first_chunk(LogPosition last) {
    hints.is_last_chunk = false;
    ask(0, 1, snapshot(1, last));
  }
  // A client waits at n0, which has sent its entries to nobody.
  void leave_client_waiting() {
    elect(0, 1, 1);
    checker.situations().begin_write(0, 7);
    send(0, 1, append(1, {}, {1, 1}));
  }

  // What follows is the step that meets the situation.
  void then() { before = met(); }
  [[nodiscard]] RaftSituationCounts met() const { return checker.summary().situations; }

  RuleChecker checker;
  MessageHints hints;  // of the next message
  Instant now;
  RaftSituationCounts before;
};

struct Exchanges : Exchange {
  using Script = std::function<void()>;
  static constexpr bool refuses = false;

  // clang-format off
  const std::map<std::string, Script> by_id{
      {"vote-older-term", [this] { elect(0, 1, 2); then(); ask(2, 1, vote(1), refuses, 2); }},
      {"vote-at-leader", [this] { elect(0, 1, 1); then(); ask(2, 0, vote(2)); }},
      {"vote-at-candidate", [this] { send(0, 1, vote(1)); then(); ask(2, 0, vote(2)); }},
      {"vote-same-term", [this] { elect(0, 2, 1); ask(0, 1, append(1, {})); then(); ask(0, 1, vote(1)); }},
      {"vote-rival", [this] { elect(0, 1, 1); then(); ask(2, 1, vote(1), refuses); }},
      {"vote-rival-at-winner", [this] { elect(0, 1, 1); then(); ask(2, 0, vote(1), refuses); }},
      {"vote-rival-after-append", [this] {
         elect(0, 1, 1); ask(2, 1, vote(1), refuses); ask(0, 1, append(1, {})); then(); ask(2, 1, vote(1), refuses); }},
      {"vote-rival-after-restart", [this] {
         elect(0, 1, 1); ask(2, 1, vote(1), refuses); checker.restart(1, false); then(); ask(2, 1, vote(1), refuses); }},
      {"vote-rival-after-install", [this] {
         elect(0, 1, 2, {1, 9}); ask(0, 1, snapshot(2, {1, 9})); then(); ask(2, 1, vote(2), refuses); }},
      {"vote-rival-after-truncation", [this] {
         replicate(); elect(2, 1, 3, {2, 1}); ask(2, 1, append(3, {}, {2})); then(); ask(0, 1, vote(3), refuses); }},
      {"vote-rival-after-compaction", [this] {
         replicate({1, 1}, 2); ask(2, 1, vote(1), refuses); compact(1, 2); then(); ask(2, 1, vote(1), refuses); }},
      {"vote-equal-log", [this] { replicate(); then(); ask(2, 1, vote(2, {1, 4})); }},
      {"vote-shorter-log", [this] { replicate(); then(); ask(2, 1, vote(2, {1, 3}), refuses); }},
      {"vote-longer-older-log", [this] { diverge(); then(); ask(2, 1, vote(3, {1, 9}), refuses); }},
      {"vote-shorter-newer-log", [this] { replicate(); then(); ask(2, 1, vote(3, {2, 2})); }},
      {"vote-compacted-log", [this] {
         replicate({1, 1, 1}, 3); compact(1, 2); ask(2, 1, vote(2, {1, 1}), refuses); show_compaction(1, 3);
         then(); ask(2, 1, vote(3, {1, 1}), refuses); }},
      {"vote-during-change", [this] { replicate({1, 1 + change}, 1); then(); ask(2, 1, vote(2, {1, 2})); }},
      {"vote-disk-fails", [this] {
         ask(0, 1, vote(1)); checker.set_disk_failing(1, true); ask(2, 1, vote(1), refuses); then(); deliver(send(2, 1, vote(2))); }},
      {"pre-vote-at-leader", [this] { elect(0, 1, 1); then(); ask(2, 0, pre_vote(2), refuses, 1); }},
      {"pre-vote-behind", [this] { replicate(); then(); ask(2, 1, pre_vote(2, {1, 3}), refuses, 1); }},
      {"grant-older-term", [this] { const Sent late = ask(0, 1, vote(1)); send(0, 2, vote(2)); then(); hand_over(late, 2); }},
      {"grant-at-winner", [this] { const Sent late = ask(0, 2, vote(1)); elect(0, 1, 1); then(); hand_over(late, 1); }},
      {"grant-at-follower", [this] {
         const Sent late = ask(0, 1, vote(1)); ask(2, 0, append(2, {})); then(); hand_over(late, 2); }},
      {"grant-late-pre-vote", [this] {
         const Sent late = ask(0, 2, pre_vote(1)); send(0, 1, vote(1)); then(); hand_over(late, 1); }},
      {"denial-newer-term", [this] { elect(0, 1, 2); then(); hand_over(ask(2, 1, vote(1), refuses, 2), 2); }},
      {"append-older-term", [this] { replicate(); elect(2, 1, 2, {1, 4}); then(); ask(0, 1, append(1, {1, 4}), refuses, 2); }},
      {"append-older-term-at-leader", [this] {
         elect(0, 1, 1); elect(2, 1, 2); then(); ask(0, 2, append(1, {}), refuses, 2); }},
      {"append-older-term-after-restart", [this] {
         elect(0, 1, 1); elect(2, 1, 2); checker.restart(1, false); then(); ask(0, 1, append(1, {}), refuses, 2); }},
      {"append-newer-term", [this] { replicate(); lead_again(); then(); ask(0, 1, append(2, {1, 4})); }},
      {"append-at-candidate", [this] { send(2, 1, vote(1)); elect(0, 1, 1); then(); ask(0, 2, append(1, {})); }},
      {"append-at-leader", [this] { elect(0, 1, 1); elect(2, 1, 2); then(); ask(2, 0, append(2, {})); }},
      {"append-beyond-log", [this] { replicate(); then(); ask(0, 1, append(1, {1, 5}), refuses); }},
      {"append-conflicts-older", [this] { replicate(); then(); ask(2, 1, append(3, {2, 3}), refuses); }},
      {"append-conflicts-newer", [this] { diverge(); then(); ask(2, 1, append(3, {1, 3}), refuses); }},
      {"append-inside-snapshot", [this] {
         replicate({1, 1, 1}, 3); compact(1, 3); ask(0, 1, append(1, {1, 2}, {1})); then(); ask(0, 1, append(1, {1, 1}, {1})); }},
      {"append-across-snapshot", [this] {
         replicate({1, 1}, 2); compact(1, 2); ask(0, 1, append(1, {1, 2}, {1})); then(); ask(0, 1, append(1, {1, 1}, {1, 1, 1})); }},
      {"append-after-snapshot", [this] {
         replicate(); ask(0, 1, snapshot(1, {1, 9})); then(); ask(0, 1, append(1, {1, 9}, {1})); }},
      {"append-during-transfer", [this] { replicate(); send_first_chunk({1, 9}); then(); ask(0, 1, append(1, {1, 4}, {1})); }},
      {"append-committed", [this] { replicate({1, 1, 1}, 2); then(); ask(0, 1, append(1, {1, 1}, {1})); }},
      {"append-matches", [this] { replicate(); ask(0, 1, append(1, {1, 3}, {1})); then(); ask(0, 1, append(1, {1, 2}, {1})); }},
      {"append-overlaps", [this] { replicate(); then(); ask(0, 1, append(1, {1, 3}, {1, 1})); }},
      {"append-truncates", [this] { replicate(); then(); ask(2, 1, append(2, {1, 2}, {1, 2})); }},
      {"append-replaces-change", [this] {
         replicate({1, 1 + change, 1}); ask(2, 1, append(2, {1, 2}, {2})); then(); ask(0, 1, append(3, {1, 1}, {3})); }},
      {"append-replaces-write", [this] { leave_client_waiting(); then(); ask(2, 0, append(2, {}, {2})); }},
      {"append-commit-beyond", [this] { replicate(); then(); ask(2, 1, append(2, {1, 2}, {}, 4)); }},
      {"append-commit-behind", [this] { replicate({1, 1}, 2); then(); ask(2, 1, append(2, {1, 2}, {}, 1)); }},
      {"ack-at-deposed", [this] {
         elect(0, 1, 1); const Sent late = ask(0, 1, append(1, {}, {1})); ask(2, 0, append(2, {})); then(); hand_over(late, 2); }},
      {"ack-older-term", [this] {
         replicate(); const Sent late = ask(0, 1, append(1, {1, 4})); lead_again(); then(); hand_over(late, 2); }},
      {"ack-overtaken", [this] {
         replicate(); const Sent late = ask(0, 1, append(1, {1, 4})); hand_over(ask(0, 1, append(1, {1, 4}, {1})), 1);
         then(); hand_over(late, 1); }},
      {"ack-inherited-entries", [this] { replicate(); lead_again(); then(); hand_over(ask(0, 1, append(2, {1, 4})), 2); }},
      {"ack-long-backlog", [this] {
         replicate(Terms(21, 1), 1); hand_over(ask(0, 1, append(1, {1, 1}, {1}, 1)), 1); send(0, 1, append(1, {1, 21}, {1}, 1));
         lead_again(22); then(); hand_over(ask(0, 1, append(2, {1, 21}, {1, 2}, 1)), 2); }},
      {"ack-change", [this] { replicate(); then(); hand_over(ask(0, 1, append(1, {1, 4}, {1 + change})), 1); }},
      {"ack-inherited-change", [this] {
         replicate({1, 1 + change}); lead_again(2); then(); hand_over(ask(0, 1, append(2, {1, 2}, {2})), 2); }},
      {"refusal-newer-term", [this] { elect(0, 1, 1); elect(2, 1, 2); then(); hand_over(ask(0, 1, append(1, {}), refuses, 2), 2); }},
      {"refusal-older-term", [this] {
         replicate(); const Sent late = ask(0, 1, append(1, {1, 5}), refuses); lead_again(5); then(); hand_over(late, 2); }},
      {"refusal-overtaken", [this] {
         replicate(); const Sent late = ask(0, 1, append(1, {1, 5}), refuses); hand_over(ask(0, 1, append(1, {1, 4}, {1})), 1);
         then(); hand_over(late, 1); }},
      {"snapshot-older-term", [this] { diverge(); then(); ask(2, 1, snapshot(1, {1, 2}), refuses, 2); }},
      {"snapshot-older-term-ahead", [this] {
         replicate({1, 1}, 2); elect(2, 1, 2, {1, 2}); ask(0, 1, snapshot(1, {1, 2}), refuses, 2);
         then(); ask(0, 1, snapshot(1, {1, 3}), refuses, 2); }},
      {"snapshot-newer-term", [this] { replicate(); then(); ask(2, 1, snapshot(2, {1, 9})); }},
      {"snapshot-during-transfer", [this] {
         replicate(); send_first_chunk({1, 8}); send_first_chunk({1, 8}); then(); send_first_chunk({1, 9}); }},
      {"snapshot-without-start", [this] {
         replicate(); send_first_chunk({1, 9}); checker.restart(1, false);
         then(); hints.is_first_chunk = false; ask(0, 1, snapshot(1, {1, 9}), refuses); }},
      {"snapshot-beyond-log", [this] { replicate(); send_first_chunk({1, 9}); then(); ask(0, 1, snapshot(1, {1, 9})); }},
      {"snapshot-again", [this] { replicate(); ask(0, 1, snapshot(1, {1, 9})); then(); ask(0, 1, snapshot(1, {1, 9})); }},
      {"snapshot-older", [this] { replicate(); ask(0, 1, snapshot(1, {1, 9})); then(); ask(0, 1, snapshot(1, {1, 8})); }},
      {"snapshot-committed", [this] { replicate({1, 1, 1}, 3); then(); ask(0, 1, snapshot(1, {1, 2})); }},
      {"snapshot-applied", [this] {
         replicate({1, 1, 1}, 3); show_compaction(1, 0); ask(0, 1, snapshot(1, {1, 2})); then(); show_compaction(1, 0); }},
      {"snapshot-matches", [this] { replicate(); then(); ask(0, 1, snapshot(1, {0, 2})); }},
      {"snapshot-matches-end", [this] { replicate(); then(); ask(0, 1, snapshot(1, {1, 4})); }},
      {"snapshot-conflicts-older", [this] { replicate(); then(); ask(2, 1, snapshot(2, {2, 3})); }},
      {"snapshot-conflicts-newer", [this] { diverge(); then(); ask(2, 1, snapshot(3, {1, 3})); }},
      {"snapshot-replaces-change", [this] {
         replicate({1, 1 + change}); send(2, 0, append(2, {1, 1}, {2, 2})); then(); ask(2, 1, snapshot(2, {2, 3})); }},
      {"snapshot-while-client-waits", [this] { leave_client_waiting(); then(); ask(2, 0, snapshot(2, {2, 9})); }},
      {"installed-at-deposed", [this] {
         replicate(); const Sent late = ask(0, 1, snapshot(1, {1, 9})); ask(2, 0, append(2, {})); then(); hand_over(late, 2); }},
      {"installed-older-term", [this] {
         replicate(); const Sent late = ask(0, 1, snapshot(1, {1, 9})); lead_again(9); then(); hand_over(late, 2); }},
      {"installed-overtaken", [this] {
         replicate(); const Sent late = ask(0, 1, snapshot(1, {1, 9})); hand_over(ask(0, 1, append(1, {1, 9}, {1})), 1);
         then(); hand_over(late, 1); }},
      {"installed-after-next", [this] {
         replicate(); const Sent late = ask(0, 1, snapshot(1, {1, 8})); send(0, 2, snapshot(1, {1, 9}));
         then(); hand_over(late, 1); }},
  };
  // clang-format on
};

TEST(Situations, EachIsMetByTheLastStepOfItsExchangeAndNotBefore) {
  EXPECT_EQ(Exchanges().by_id.size(), raft_situations.size());
  for (const RaftSituation& situation : raft_situations) {
    const std::string id(situation.id);
    Exchanges exchange;
    exchange.by_id.at(id)();
    EXPECT_FALSE(exchange.before.contains(id)) << id;
    EXPECT_EQ(exchange.met()[id], 1U) << id;
  }
}

TEST(Situations, ASnapshotReplacesAMemberChangeOnlyIfItHasOtherMembers) {
  for (const bool has_later_change : {false, true}) {
    Exchange exchange;
    exchange.replicate({1, 1 + Exchange::change});
    exchange.send(0, 2, Exchange::append(1, {1, 2}, {has_later_change ? 1 + Exchange::change : 1}));
    exchange.ask(0, 1, Exchange::snapshot(1, {1, 3}));
    EXPECT_EQ(exchange.met().contains("snapshot-replaces-change"), has_later_change);
  }
}

struct SeemingSituation : testing::Test, Exchange {};

TEST_F(SeemingSituation, ARequestCountsOnlyOnceItIsAnswered) {
  replicate();
  deliver(send(0, 1, snapshot(1, {1, 2})));
  checker.restart(1, false);
  ask(0, 1, append(1, {1, 4}));
  EXPECT_FALSE(met().contains("snapshot-matches"));
}

TEST_F(SeemingSituation, RequestsThatAreAnsweredInAnotherOrderDoNotCount) {
  replicate();
  const Sent chunk = send(0, 1, snapshot(1, {1, 2})), commit = send(0, 1, append(1, {1, 4}, {}, 4));
  deliver(chunk);
  deliver(commit);
  reply_to(commit);
  reply_to(chunk);
  EXPECT_FALSE(met().contains("snapshot-matches"));
  EXPECT_FALSE(met().contains("snapshot-committed"));
}

TEST_F(SeemingSituation, AReplyThatContradictsTheModelDoesNotCount) {
  replicate();
  ask(0, 1, append(1, {1, 6}));
  EXPECT_FALSE(met().contains("append-beyond-log"));
}

TEST_F(SeemingSituation, AReplyToACallerThatHasGivenUpDoesNotCount) {
  replicate();
  const Sent late = ask(0, 1, append(1, {1, 4}));
  lead_again();
  checker.delivered(late, {.has_receiver_closed = true});
  send(0, 1, append(2, {1, 4}));
  EXPECT_FALSE(met().contains("ack-older-term"));
}

TEST_F(SeemingSituation, ALeaderThatHasFallenSilentMayHaveSteppedDown) {
  elect(0, 1, 1);
  now += std::chrono::seconds(2);
  ask(2, 0, vote(2));
  EXPECT_FALSE(met().contains("vote-at-leader"));
}

TEST_F(SeemingSituation, AFormerLeaderMayHaveEntriesThatItNeverSent) {
  replicate();
  ask(2, 0, append(2, {2, 6}), false);
  EXPECT_FALSE(met().contains("append-beyond-log"));
}

TEST_F(SeemingSituation, AnUnansweredRequestForItsVoteMayHaveDeposedALeader) {
  elect(0, 1, 1);
  deliver(send(2, 0, vote(2)));
  ask(2, 0, append(2, {}));
  EXPECT_FALSE(met().contains("append-at-leader"));
}

TEST_F(SeemingSituation, ANewMemberUnderAnOldNameHasAcknowledgedNothing) {
  replicate();
  hand_over(ask(0, 1, append(1, {1, 4})), 1);
  checker.restart(1, /*is_wiped=*/true);
  hand_over(ask(0, 1, snapshot(1, {1, 2})), 1);
  EXPECT_FALSE(met().contains("installed-overtaken"));
}

TEST_F(SeemingSituation, ANodeMayHaveTakenASnapshotThatNoStatusHasShown) {
  replicate({1, 1, 1}, 3);
  ask(0, 1, snapshot(1, {1, 1}));
  show_compaction(1, 0);
  ask(0, 1, snapshot(1, {1, 2}));
  show_compaction(1, 3);
  EXPECT_EQ(met()["snapshot-committed"], 2U);
  EXPECT_FALSE(met().contains("snapshot-applied"));
}

TEST_F(SeemingSituation, ALeaderHasSteppedDownOnlyIfAStatusFromAfterItsElectionSaysSo) {
  elect(0, 1, 1);
  for (const bool is_later : {false, true}) {
    const Sent late = ask(0, 1, append(1, {}, {1}));
    now += std::chrono::milliseconds(is_later ? 200 : 1);
    checker.situations().see_status(0, {.role = "candidate", .term = 1}, now);
    hand_over(late, 1);
    EXPECT_EQ(met().contains("ack-at-deposed"), is_later);
  }
}

// The textbook's nodes crash, handle messages late and out of order, and have replies of every dialect.
TEST(Situations, AreSeldomClaimedInVainAndMostlyRecognised) {
  struct Runs {
    int met = 0, recognised = 0, claimed_in_vain = 0;
  };
  std::map<std::string, Runs> by_id;
  for (const std::uint64_t seed : seeds_up_to(150)) {
    const TextbookResult result = run_textbook({.seed = seed, .is_read_at_once = true});
    for (const auto& [id, messages] : result.situations) {
      const bool is_claimed = result.summary.situations.contains(id);
      by_id[id].met += messages > 0 ? 1 : 0;
      by_id[id].recognised += messages > 0 && is_claimed ? 1 : 0;
      by_id[id].claimed_in_vain += messages == 0 && is_claimed ? 1 : 0;
    }
  }
  Runs all;
  for (const auto& [id, runs] : by_id) {
    std::cout << id << ": met in " << runs.met << " runs, recognised in " << runs.recognised << ", claimed in vain in "
              << runs.claimed_in_vain << '\n';
    EXPECT_TRUE(runs.met < 10 || runs.recognised > 0) << id;
    all = {all.met + runs.met, all.recognised + runs.recognised, all.claimed_in_vain + runs.claimed_in_vain};
  }
  EXPECT_GE(all.recognised * 100, all.met * 80);
  EXPECT_LE(all.claimed_in_vain * 100, all.recognised);
}

}  // namespace
}  // namespace faultline::raft_check::test
