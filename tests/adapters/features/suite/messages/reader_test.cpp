// From a hand-written Raft's messages to their meanings, the status, and findings.
#include "adapters/features/suite/messages/reader.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <faultline/formats.hpp>
#include <faultline/raft_invariants.hpp>

#include "reports/causes/broken_rules.hpp"
#include "reports/outcome.hpp"

namespace faultline::wire {
namespace {

using Kind = RaftMessage::Kind;

struct Cluster {
  explicit Cluster(Names names = {}) : reader(Reader::open({.settings = {.names = std::move(names)}}).value()) {
    for (const char* node : {"n1", "n2", "n3"}) reader->note_start(node, true);
  }

  RaftMessage pass(const char* from, const char* to, const std::string& body) const {
    const live::ReadMessages read = reader->read_json(from, to, body);
    read.delivered();
    return read.contents.at(0);
  }
  // Returns the meaning of the reply.
  RaftMessage call(const char* from, const char* to, const char* path, const std::string& request,
                   const std::string& reply) const {
    const auto tap = reader->open_connection(from, to, 80);
    tap(true, fmt::format("POST {} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", path, request.size(), request))
        .delivered();
    const auto read = tap(false, fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{}", reply.size(), reply));
    read.delivered();
    return read.contents.empty() ? RaftMessage() : read.contents.front();
  }
  void vote_for(const char* candidate, const char* path = "/vote") const {
    call(candidate, "n2", path, R"({"term":2})", R"({"term":2,"granted":true})");
  }
  void lead(const char* leader) const { pass(leader, "n2", R"({"type":"heartbeat","term":2})"); }
  // n1 wins term 1, and both followers accept its entries from `first` on. The commit index reaches n3 first.
  void replicate(int first) const {
    call("n1", "n2", "/vote", R"({"term":1})", R"({"term":1,"granted":true})");
    call("n1", "n3", "/vote", R"({"term":1})", R"({"term":1,"granted":true})");
    for (int index = first; index < first + 6; ++index) {
      append("n2", index - 1, index == first ? 0 : 1, index - 1);
      append("n3", index - 1, index == first ? 0 : 1, index);
    }
  }
  void append(const char* follower, int previous, int previous_term, int commit) const {
    call("n1", follower, "/append",
         fmt::format(R"({{"term":1,"prevIndex":{},"prevTerm":{},"commit":{},"entries":[{{"term":1,"put":{}}}]}})",
                     previous, previous_term, commit, previous + 10),
         R"({"term":1,"success":true})");
  }
  void inject(const std::string& kind, const char* fault) const {
    Event note{.f = "start-" + kind, .value = parse_json(fault).value()};
    note.process = nemesis_process;
    reader->see(note);
  }
  [[nodiscard]] std::optional<NodeStatus> status(const char* node) const {
    NodeView view{.name = node, .is_up = true};
    reader->complete(view, {});
    return view.status;
  }
  const History& finish() {
    for (const Event& note : reader->take_last_notes({})) EXPECT_TRUE(history.append(note).ok());
    return history;
  }
  std::vector<Finding> findings(std::vector<Finding> harms = {}) {
    ReportInput input;
    input.history = &finish();
    input.verdict.emplace().kind = VerdictKind::valid;
    input.observed = std::move(harms);
    reports::add_broken_rules(input);
    return outcome_of(input).findings;
  }

  std::shared_ptr<Reader> reader;
  History history;
};

const Names confirmed{{"term", {"term"}}, {"granted", {"granted"}}};
const Finding divergence{.detector = "diverged",
                         .sentence = "n1 differs.",
                         .signature = "different digests",
                         .time = Instant(std::chrono::seconds(1))};

TEST(Meanings, AnAppendIsReadInItsUsualSpellings) {
  for (
      const char* body :
      {R"({"type":"append_entries","term":3,"prev_log_index":4,"prev_log_term":2,"leader_commit":1,"entries":[{"term":3}]})",
       R"({"Term":3,"PrevIdx":4,"PrevTerm":2,"Commit":1,"Entries":[{"t":3}]})",
       R"({"term":3,"msg":{"LogRequest":{"prefixLen":"4","prefixTerm":2,"commitLength":1,"suffix":[{"term":3}]}}})"}) {
    const RaftMessage expected{
        .kind = Kind::append, .term = 3, .position = LogPosition{2, 4}, .entries = {{3}}, .commit = 1};
    EXPECT_EQ(Cluster().pass("n1", "n2", body), expected) << body;
  }
}

TEST(Hints, AChunkedSnapshotMeetsTheLogWithItsLastChunk) {
  Cluster cluster;
  cluster.replicate(1);
  cluster.call("n1", "n2", "/snapshot", R"({"term":1,"index":9,"offset":0,"done":false})", R"({"term":1})");
  EXPECT_FALSE(cluster.reader->summary().situations.contains("snapshot-beyond-log"));
  cluster.call("n1", "n2", "/snapshot", R"({"term":1,"index":9,"offset":512,"done":true})", R"({"term":1})");
  EXPECT_TRUE(cluster.reader->summary().situations.contains("snapshot-beyond-log"));
  EXPECT_FALSE(cluster.reader->summary().situations.contains("snapshot-without-start"));
}

TEST(Hints, AMemberChangeIsKnownByItsFieldOrItsType) {
  for (const auto& [entry, is_change] : {std::pair(R"({"term":1,"Config":{"ids":[1,2]}})", true),
                                         {R"({"term":1,"type":"CONF_CHANGE"})", true},
                                         {R"({"term":1,"data":{"voters":[1,2]}})", true},
                                         {R"({"term":1,"Config":null,"key":"config"})", false}}) {
    Cluster cluster;
    cluster.replicate(1);
    cluster.inject("membership", R"({"parameters":{"change":"grow"}})");
    cluster.call("n1", "n2", "/append", fmt::format(R"({{"term":1,"prevIndex":6,"prevTerm":1,"entries":[{}]}})", entry),
                 R"({"term":1,"success":true})");
    cluster.call("n3", "n2", "/vote", R"({"term":2})", R"({"term":2,"granted":false})");
    EXPECT_EQ(cluster.reader->summary().situations.contains("vote-during-change"), is_change) << entry;
  }
}

TEST(Hints, TheHistoryHasTheSituationsOfEachEpisode) {
  Cluster cluster;
  const Event episode{.type = EventType::info, .process = nemesis_process, .f = "episode"};
  cluster.reader->see(episode);
  cluster.vote_for("n1");
  cluster.reader->see(episode);
  cluster.call("n3", "n2", "/vote", R"({"term":2})", R"({"term":2,"granted":false})");
  const MessageSummary summary = message_summary(cluster.finish()).value();
  EXPECT_EQ(summary.situations, (RaftSituationCounts{{"vote-rival", 1}}));
  EXPECT_EQ(summary.situations_by_episode, (std::vector<std::vector<std::string>>{{}, {"vote-rival"}}));
}

TEST(Hints, AReplyIsNotReceivedByACallerThatHasClosedItsConnection) {
  for (const bool has_closed : {false, true}) {
    Cluster cluster;
    const auto tap = cluster.reader->open_connection("n1", "n2", 80);
    tap(true, "POST /vote HTTP/1.1\r\nContent-Length: 10\r\n\r\n{\"term\":1}").delivered();
    const auto late = tap(false, "HTTP/1.1 200 OK\r\nContent-Length: 25\r\n\r\n{\"term\":1,\"granted\":true}");
    cluster.vote_for("n1");
    if (has_closed) tap(true, {});
    late.delivered();
    cluster.lead("n1");
    EXPECT_EQ(cluster.reader->summary().situations.contains("grant-older-term"), !has_closed);
  }
}

TEST(Meanings, AnEntryIsTheSameAfterItWasStoredAndCommitted) {
  const auto digest = [](const char* entry) {
    return Cluster()
        .pass("n1", "n2", fmt::format(R"({{"term":1,"prevIndex":0,"entries":[{}]}})", entry))
        .entries.at(0)
        .digest;
  };
  EXPECT_EQ(digest(R"({"term":1,"n":2,"data":null,"committed":false})"),
            digest(R"({"term":1,"n":2.0,"data":"","committed":true})"));
  EXPECT_NE(digest(R"({"term":1,"key":"a","value":"b"})"), digest(R"({"term":1,"key":"b","value":"a"})"));
}

TEST(Meanings, TheTermOfAnEntryMayBeText) {
  const auto append = Cluster().pass("n1", "n2", R"({"term":"3","prevIndex":"0","entries":[{"term":"2","n":1}]})");
  EXPECT_EQ(append.entries.at(0).term, 2);
}

TEST(Meanings, TheReceiptOfATransportIsNoVote) {
  Cluster cluster;
  EXPECT_EQ(cluster.call("n1", "n2", "/vote", R"({"term":2})", R"({"ok":true})").kind, Kind::other);
  EXPECT_EQ(cluster.call("n1", "n2", "/vote", R"({"term":2})", R"({"term":2,"ok":true})").accepts, true);
  EXPECT_EQ(cluster.call("n3", "n2", "/vote", R"({"term":2})", R"({"term":2})").accepts, false);
  EXPECT_EQ(cluster.call("n3", "n2", "/vote", R"({"term":3,"pre":true})", R"({"term":2,"ok":true})").kind,
            Kind::pre_vote);
}

TEST(Meanings, AnAppendThatIsNotUnderstoodSuspendsRulesAndNamesTheKey) {
  Cluster cluster;
  cluster.pass("n1", "n2", R"({"type":"append","term":1,"after":7,"entries":[{"term":1}]})");
  EXPECT_NE(cluster.reader->summary().suspended.at("commit-majority").find("`previous-index`"), std::string::npos);
}

TEST(Meanings, AMisspeltNameWithholdsTheTick) {
  Cluster cluster(Names{{"granted", {"grnated"}}});
  cluster.vote_for("n1");
  cluster.lead("n1");
  const Property property = reports::message_property(cluster.reader->summary(), {});
  EXPECT_EQ(property.state(), Property::State::not_tested);
  EXPECT_EQ(property.lack, "no message has a field for `granted`; check its name");
}

TEST(Meanings, AnUnknownFlagMayMarkAPreVoteUntilTheUserSaysOtherwise) {
  const char* const request = R"({"type":"vote","term":2,"trial":true})";
  Cluster cluster;
  EXPECT_EQ(cluster.pass("n1", "n2", request).kind, Kind::pre_vote);
  EXPECT_NE(cluster.reader->summary().problem.find("`trial`"), std::string::npos);
  EXPECT_EQ(Cluster(Names{{"is-pre-vote", {"none"}}}).pass("n1", "n2", request).kind, Kind::vote);
}

TEST(Meanings, ACommitThatBeginsAtZeroInALogFromZeroIsACount) {
  for (const int first : {-1, 0}) {
    Cluster cluster;
    cluster.pass("n1", "n2", fmt::format(R"({{"term":1,"prevIndex":-1,"commit":{}}})", first));
    EXPECT_EQ(cluster.pass("n1", "n2", R"({"term":1,"prevIndex":3,"commit":3})").commit, first == 0 ? 2 : 3);
  }
}

TEST(Reader, AReplyInLinesAnswersTheOnlyOpenRequestOfItsConnection) {
  Cluster cluster;
  const auto tap = cluster.reader->open_connection("n1", "n2", 80);
  tap(true, "{\"type\":\"vote\",\"term\":2}\n").delivered();
  EXPECT_EQ(tap(false, "{\"term\":2,\"success\":true}\n").contents.at(0).kind, Kind::vote);
}

TEST(Reader, RolesFollowTheMessagesInSeveralSpellings) {
  Cluster raft;
  EXPECT_FALSE(raft.status("n1"));
  raft.pass("n1", "n2", R"({"type":"RequestVote","Term":2})");
  raft.pass("n2", "n1", R"({"type":"request_vote_res","term":2,"vote_granted":true})");
  EXPECT_EQ(raft.status("n1"), (NodeStatus{"candidate", 2}));
  raft.pass("n1", "n2",
            R"({"type":"raft","msg":{"AppendEntries":{"term":2,"leaderCommit":7,"entries":[{"term":1}]}}})");
  raft.pass("n2", "n1", R"({"type":"append_entries_ok","term":2,"success":false})");
  EXPECT_EQ(raft.status("n2"), (NodeStatus{"follower", 2, 0}));
  raft.pass("n2", "n1", R"({"type":"append_entries_ok","term":2,"success":true})");
  EXPECT_EQ(raft.status("n2"), (NodeStatus{"follower", 2, 7}));
  raft.pass("n2", "n1", R"({"type":"pre_vote","term":3})");
  EXPECT_EQ(raft.status("n1"), (NodeStatus{"leader", 2, 7}));
  raft.pass("n2", "n1", R"({"type":"append_entries_ok","term":3,"success":false})");
  EXPECT_EQ(raft.status("n1"), (NodeStatus{"follower", 3, 7}));
}

TEST(Reader, TheUsersNamesAreTakenAndTwoInferredLeadersAreNoFinding) {
  Cluster raft({{"term", {"epoch"}}, {"append", {"sync"}}});
  raft.pass("n1", "n2", R"({"type":"sync","epoch":1})");
  raft.pass("n2", "n1", R"({"type":"sync","epoch":1})");
  for (const char* node : {"n1", "n2"}) EXPECT_EQ(raft.status(node), (NodeStatus{"leader", 1}));
  EXPECT_TRUE(raft.findings().empty());
  EXPECT_EQ(system_events(raft.history, SystemEvent::Kind::status).size(), 3U);
  EXPECT_TRUE(broken_invariants(raft.history).empty());
}

TEST(Reader, FieldsThatTheTrafficHasNotConfirmedOnlyWithholdTheTickAndOfferTheTable) {
  Cluster cluster;
  for (const char* candidate : {"n1", "n3"}) cluster.vote_for(candidate);
  EXPECT_EQ(cluster.findings({divergence}).size(), 1U);
  const MessageSummary summary = message_summary(cluster.history).value();
  EXPECT_EQ(summary.confirmation, "[messages]\nterm = \"term\"\ngranted = \"granted\"");
  EXPECT_EQ(reports::message_property(summary, rule_violations(cluster.history)).state(), Property::State::not_tested);
}

TEST(Reader, FieldsThatHaveBehavedAsRaftsMakeAFindingWhereverTheLogBegins) {
  for (const int first : {0, 1, 2}) {
    Cluster cluster;
    cluster.replicate(first);
    cluster.append("n2", first + 5, 1, first + 6);
    const std::vector<Finding> found = cluster.findings();
    ASSERT_EQ(found.size(), 1U) << first;
    EXPECT_EQ(found[0].cause, "broken-rule: commit-majority");
  }
}

TEST(Reader, AViolationBecomesAFindingOnceLaterTrafficConfirmsItsFields) {
  Cluster cluster;
  for (const char* candidate : {"n3", "n1"})
    cluster.call(candidate, "n2", "/vote", R"({"term":1})", R"({"term":1,"granted":true})");
  for (const Event& note : cluster.reader->take_notes({})) ASSERT_TRUE(cluster.history.append(note).ok());
  EXPECT_TRUE(rule_violations(cluster.history).at(0).is_guess);
  cluster.replicate(1);
  EXPECT_EQ(cluster.findings().at(0).cause, "broken-rule: one-vote");
}

TEST(Reader, AHeartbeatThatFollowersSendTooMakesNoSecondLeader) {
  Cluster cluster;
  cluster.replicate(1);
  for (const char* node : {"n1", "n2", "n3"})
    cluster.pass(node, node[1] == '1' ? "n2" : "n1", R"({"type":"heartbeat","term":1})");
  EXPECT_TRUE(cluster.findings().empty());
  EXPECT_FALSE(rule_violations(cluster.history).empty());
}

TEST(Reader, AnEnvelopeAloneShowsNoReplication) {
  Cluster cluster;
  cluster.pass("n1", "n2", R"({"type":"append","term":1,"payload":"AAEC"})");
  EXPECT_FALSE(cluster.reader->has_read_replication());
  cluster.replicate(1);
  EXPECT_TRUE(cluster.reader->has_read_replication());
  EXPECT_TRUE(cluster.reader->contradicted_fields().empty());
}

TEST(Reader, OnlyRemovalsThatOverlapLowerTheMajority) {
  for (const bool has_returned : {false, true}) {
    Cluster cluster;
    cluster.replicate(1);
    cluster.inject("membership", R"({"nodes":["n2"],"parameters":{"change":"shrink"}})");
    Event stop{.f = "stop-membership", .value = parse_json(R"({"done":{"returned":["n2"]}})").value()};
    stop.process = nemesis_process;
    stop.type = EventType::info;
    if (has_returned) cluster.reader->see(stop);
    cluster.inject("membership", R"({"nodes":["n3"],"parameters":{"change":"shrink"}})");
    EXPECT_NE(cluster.reader->summary().suspended.contains("commit-majority"), has_returned);
  }
}

TEST(Reader, MajoritiesAreNotCheckedUntilARemovalNamesItsNodes) {
  for (const bool is_named : {false, true}) {
    Cluster cluster;
    cluster.replicate(1);
    cluster.inject("membership", R"({"parameters":{"change":"shrink","target":"primaries"}})");
    Event done{.f = "start-membership", .value = parse_json(R"({"nodes":["n3"]})").value()};
    done.process = nemesis_process;
    done.type = EventType::info;
    if (is_named) cluster.reader->see(done);
    cluster.append("n2", 6, 1, 7);
    EXPECT_EQ(cluster.findings().size(), is_named ? 1U : 0U);
  }
}

TEST(Reader, AGuessThatDidDamageExplainsTheHarmButNoStaleRead) {
  Cluster cluster;
  for (const char* candidate : {"n1", "n3"}) cluster.vote_for(candidate);
  for (const char* leader : {"n1", "n3"}) cluster.lead(leader);
  const std::vector<Finding> found = cluster.findings({divergence});
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[0].cause, "broken-rule: one-vote");
  EXPECT_EQ(found[0].consequences, (std::vector<std::string>{"n1 and n3 both led term 2.", "n1 differs."}));
  EXPECT_EQ(found[1].symptom_of, found[0].cause);
  EXPECT_FALSE(reports::explains(*found[0].violation, {.detector = "stale-read", .sentence = "", .cause = "follower"}));
}

TEST(Reader, AConfirmedViolationIsAFindingAndNamesWhatLayBetween) {
  for (const auto& [kind, fault, ending] :
       {std::tuple("kill", R"({"nodes":["n2"]})", "a restart"),
        {"kill", R"({"nodes":["n2"],"parameters":{"disk":"torn"}})", "a power loss"},
        {"io_error", R"({"nodes":["n2"]})", "a disk error"}}) {
    Cluster cluster(confirmed);
    cluster.vote_for("n1");
    cluster.inject(kind, fault);
    cluster.reader->note_start("n2", false);
    cluster.vote_for("n3");
    EXPECT_EQ(cluster.findings().at(0).cause, std::string("broken-rule: one-vote, across ") + ending);
  }
}

TEST(Reader, NothingIsHeldAgainstANodeWhoseDataWasDestroyed) {
  Cluster cluster(confirmed);
  cluster.vote_for("n1");
  cluster.inject("truncate", R"({"nodes":["n2"]})");
  cluster.vote_for("n3");
  EXPECT_TRUE(cluster.findings().empty());
}

TEST(Reader, TheTickSaysThatRulesWereSuspended) {
  MessageSummary summary{.messages = 9, .checks = {{"one-vote", 1}}};
  EXPECT_EQ(reports::message_property(summary, {}).evidence, "tested 1 of 14 rules");
  summary.suspended = {{"commit-majority", "the members changed"}};
  EXPECT_TRUE(reports::message_property(summary, {}).evidence.ends_with("1 suspended, because the members changed"));
}

TEST(Reader, SeveralGroupsAreNoViolationEvenIfTheyShowOnlyLater) {
  Cluster cluster(confirmed);
  cluster.vote_for("n1", "/shard1/vote");
  cluster.vote_for("n3", "/shard2/vote");
  EXPECT_TRUE(cluster.findings().empty());
  EXPECT_FALSE(cluster.status("n1"));
}

TEST(Reader, UnreadableBytesSuspendTheRulesThatArgueFromAMissingMessage) {
  for (const bool has_tls : {false, true}) {
    Cluster cluster(confirmed);
    cluster.vote_for("n1");
    if (has_tls) cluster.reader->open_connection("n3", "n2", 443)(true, "\x16\x03\x01\x02\x05\x01 hello").delivered();
    cluster.pass("n3", "n2", R"({"type":"heartbeat","term":3})");
    EXPECT_EQ(cluster.findings().empty(), has_tls);
    EXPECT_EQ(cluster.reader->summary().problem.find("TLS") != std::string::npos, has_tls);
  }
}

TEST(Reader, UnreadableBytesAtTheClientPortMatterOnlyIfRaftMayUseIt) {
  const auto is_noted_after_vote_at = [](std::optional<std::uint16_t> port) {
    Cluster cluster;
    const std::string vote = "POST /vote HTTP/1.1\r\nContent-Length: 10\r\n\r\n{\"term\":2}";
    const std::string reply = "HTTP/1.1 200 OK\r\nContent-Length: 25\r\n\r\n{\"term\":2,\"granted\":true}";
    if (port) {
      const auto tap = cluster.reader->open_connection("n1", "n2", *port);
      tap(true, vote).delivered();
      tap(false, reply).delivered();
    }
    cluster.reader->open_connection("n3", "n2", live::client_port_in_namespace)(true, "\x16\x03\x01\x02\x05\x01 hello")
        .delivered();
    return cluster.reader->summary().problem.find("TLS") != std::string::npos;
  };
  EXPECT_FALSE(is_noted_after_vote_at(80));
  EXPECT_TRUE(is_noted_after_vote_at(live::client_port_in_namespace));
  EXPECT_TRUE(is_noted_after_vote_at(std::nullopt));
}

TEST(Reader, ADeposedLeaderMayStillSendWhatItsSuccessorGaveIt) {
  for (const bool is_deposed : {false, true}) {
    Cluster cluster;
    cluster.pass("n1", "n2", R"({"term":2,"prevIndex":3,"prevTerm":2,"entries":[{"term":2}]})");
    if (is_deposed) cluster.pass("n3", "n1", R"({"term":3,"prevIndex":3,"prevTerm":2,"entries":[{"term":3}]})");
    cluster.pass("n1", "n2", R"({"term":2,"prevIndex":4,"prevTerm":3})");
    EXPECT_EQ(rule_violations(cluster.finish()).empty(), is_deposed);
  }
}

TEST(WireReader, TwoEntriesAtOnePositionAreBothShown) {
  Cluster cluster;
  cluster.replicate(1);
  cluster.call("n1", "n2", "/append", R"({"term":1,"prevIndex":5,"prevTerm":1,"commit":5,"entries":[{"term":1}]})",
               R"({"term":1,"success":true})");
  const std::string sentence = rule_violations(cluster.finish()).at(0).sentence;
  EXPECT_TRUE(sentence.ends_with(R"(It was {"put":15,"term":1}, and is {"term":1}.)")) << sentence;
}

TEST(WireReader, ASnapshotThatComesTooLateIsNotedForItsReceiver) {
  Cluster cluster;
  cluster.replicate(1);
  cluster.call("n1", "n3", "/snapshot", R"({"term":1,"lastIncludedIndex":2})", R"({"term":1})");
  const History& history = cluster.finish();
  const SentSnapshot sent = last_snapshot_sent_to("n3", history, Instant::max()).value_or(SentSnapshot());
  EXPECT_EQ(std::tuple(sent.from, sent.index, sent.was_committed), std::tuple("n1", 2, true));
  EXPECT_FALSE(last_snapshot_sent_to("n2", history, Instant::max()));
}

}  // namespace
}  // namespace faultline::wire
