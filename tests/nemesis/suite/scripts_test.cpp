// The scripts of the Raft suite as episodes. tests/subjects/witnesses_test.py plays them on real servers.
#include "nemesis/suite/scripts/catalogue.hpp"
#include "toy_cluster.hpp"

namespace faultline::composed {
namespace {

std::vector<ComposedEpisode> all_variants() {
  std::vector<ComposedEpisode> episodes;
  for (const suite::Topic& topic : suite::topics()) {
    for (const suite::Test& test : topic.tests) {
      for (const std::string& variant : test.variants)
        episodes.push_back({.compaction = "snapshot", .test = std::string(test.name), .variant = variant});
    }
  }
  return episodes;
}

TestResult result_of_test(ToyCluster& cluster, const ComposedEpisode& episode) {
  return episode_records(cluster.play({episode})).at(0).test_result.value_or(TestResult{.detail = "no result"});
}

TEST(SuiteScripts, EveryVariantIsReadBackFromItsText) {
  for (const ComposedEpisode& episode : all_variants()) {
    const auto read = parse_episode(to_text(episode));
    ASSERT_TRUE(read.ok()) << read.error().message;
    EXPECT_EQ(read.value(), episode);
  }
}

TEST(SuiteScripts, AnUnknownTestWordOrPartIsRefused) {
  for (const char* text : {"test=figure-9", "test=figure-8,variant=restart", "test=figure-8,variant=backlog-0",
                           "test=figure-8,variant=backlog-1x", "test=figure-8,disruption=kill", "variant=plain"})
    EXPECT_FALSE(parse_episode(text).ok()) << text;
}

TEST(SuiteScripts, TheFaultGroupsOfAVariantFollowFromItsSteps) {
  using Groups = std::vector<std::string>;
  EXPECT_EQ(groups_of(parse_episode("test=old-leader").value()), Groups{"partition"});
  EXPECT_EQ(groups_of(parse_episode("test=old-leader,variant=power").value()), (Groups{"partition", "power"}));
}

TEST(SuiteScripts, ATestIsMissedIfTheNodesTalkPastTheGate) {
  ToyCluster cluster;
  const TestResult result = result_of_test(cluster, {.test = "minority"});
  EXPECT_EQ(result.reach, TestResult::Reach::missed);
  EXPECT_TRUE(result.detail.starts_with("no message of the leader passed the gate")) << result.detail;
}

TEST(SuiteScripts, ATestDoesNotApplyWithoutAStatus) {
  ToyCluster cluster;
  cluster.has_status = false;
  EXPECT_EQ(result_of_test(cluster, {.test = "figure-8"}).reach, TestResult::Reach::inapplicable);
}

TEST(SuiteScripts, AFaultThatCannotBeInjectedMissesTheTestWithItsReason) {
  ToyCluster cluster;
  cluster.shows_heartbeats = true;
  cluster.refused_kind = "kill";
  EXPECT_EQ(result_of_test(cluster, {.test = "synced-write"}).detail,
            "the fault 'kill' could not be injected: refused");
}

TEST(SuiteScripts, ASkewThatWasNotReadBackMissesTheTest) {
  ToyCluster cluster;
  cluster.shows_heartbeats = cluster.shows_replies = true;
  EXPECT_EQ(result_of_test(cluster, {.test = "clock-election"}).detail, "the clock of n3 could not be skewed");
}

TEST(SuiteScripts, AFollowerThatIsStuckAheadOfItsLeaderFailsTheAudit) {
  for (const std::int64_t entries : {0, 100}) {
    ToyCluster cluster;
    cluster.shows_heartbeats = true;
    cluster.overwritten_entries = entries;
    const bool has_passed = episode_records(cluster.play({{.test = "minority"}})).at(0).ended != no_time;
    EXPECT_EQ(has_passed, entries == 0);
  }
}

TEST(SuiteScripts, EveryVariantStatesADecisiveFact) {
  for (const ComposedEpisode& episode : all_variants())
    EXPECT_FALSE(suite::needs_of(*suite::find_test(episode.test).value(), episode.variant).value().facts.empty())
        << to_text(episode);
}

TEST(SuiteScripts, ATestComesAfterThoseThatItReliesOnAndHasAMajorVariant) {
  std::set<std::string_view> earlier;
  for (const suite::Test* test : suite::tests_in_order()) {
    for (const std::string_view premise : test->relies_on) EXPECT_TRUE(earlier.contains(premise)) << test->name;
    for (const std::string_view minor : test->minor_variants)
      EXPECT_EQ(std::ranges::count(test->variants, minor), 1) << test->name;
    EXPECT_LT(test->minor_variants.size(), test->variants.size());
    earlier.insert(test->name);
  }
}

TEST(SuiteScripts, NoVariantIsReachedOnAClusterThatIgnoresTheGateAndEachHeals) {
  for (const ComposedEpisode& episode : all_variants()) {
    SCOPED_TRACE(to_text(episode));
    ToyCluster cluster;
    cluster.shows_heartbeats = true;
    const TestResult result = result_of_test(cluster, episode);
    EXPECT_NE(result.detail, "no result");
    EXPECT_NE(result.reach, TestResult::Reach::reached);
    EXPECT_EQ(cluster.faults_in_force(), 0U);
  }
}

TEST(SuiteScripts, AWriteThatArrivesPastTheGateMissesEvenATestWhoseFactWasSeen) {
  ToyCluster cluster;
  cluster.shows_heartbeats = cluster.shows_replies = true;
  const TestResult result = result_of_test(cluster, {.test = "follower-read"});
  EXPECT_TRUE(result.detail.starts_with("a write reached n1 past the gate")) << result.detail;
}

TEST(SuiteScripts, ARestartIsNotTheDecisiveFactOfAPowerLoss) {
  const auto detail_of = [](const char* test, const char* counter) {
    ToyCluster cluster;
    cluster.shows_heartbeats = cluster.shows_replies = true;
    cluster.kill_report = Value::map({{counter, 1}});
    return result_of_test(cluster, {.test = test, .variant = "leader"}).detail;
  };
  EXPECT_EQ(detail_of("torn-write", "rolled_back_pages"),
            "it was not seen that a node read a file that a power loss had torn");
  EXPECT_EQ(detail_of("torn-write", "torn_files"),
            "the power losses tore only files that n2 did not read when it started");
  EXPECT_EQ(detail_of("synced-write", "killed"), "it was not seen that the node lost power while it stored a write");
  // With the fact, the only objection is that this cluster ignores the gate.
  EXPECT_TRUE(detail_of("synced-write", "held_syncs").starts_with("a write reached n1 past the gate"));
}

TEST(SuiteScripts, ATransferThatChangesNoLeaderMissesItsTests) {
  for (const char* refused : {"action", ""}) {
    ToyCluster cluster;
    cluster.shows_heartbeats = true;
    cluster.refused_kind = refused;
    EXPECT_TRUE(result_of_test(cluster, {.test = "failed-transfer"})
                    .detail.starts_with("the action transfer changed no leader"));
  }
}

TEST(SuiteScripts, AnAuditRecordsNoStaleReadOfANodeThatIsOnlyLate) {
  ToyCluster cluster;
  cluster.shows_heartbeats = cluster.shows_replies = cluster.has_digests = true;
  cluster.stale_reads = 7;
  const History history = cluster.play({{.test = "concurrent-writes"}});
  EXPECT_EQ(episode_records(history).at(0).why_unreached(), "");
  std::map<EventType, int> empty_reads;
  for (EventIndex index = 0; index < history.size(); ++index) {
    const Event event = history.event(index);
    if (event.f == "get" && event.value.is_null()) ++empty_reads[event.type];
  }
  EXPECT_EQ(empty_reads[EventType::fail], 7);
  EXPECT_EQ(empty_reads[EventType::ok], 0);
}

TEST(SuiteScripts, AnAnswerThatDoesNotCountIsRecordedAsIndeterminateAndStaysOnTheReceipt) {
  using enum EventType;
  const auto recorded = [](ClientRequest::Counts counts, bool hangs_up, EventType answer) {
    EpisodeClients clients(find_workload("register").value(), false, {"n1"}, false);
    const auto receipt = std::make_shared<Receipt>();
    clients.send({.kind = ClientRequest::Kind::put, .receipt = receipt, .counts = counts});
    Event event = clients.take({}, "n1", {"n1"}, std::chrono::seconds(1)).at(0);
    if (hangs_up) clients.hang_up();
    event.type = answer;
    const EventType type = clients.as_recorded(event).type;
    EXPECT_EQ(receipt->taken(), answer == ok ? 1 : 0);
    return type;
  };
  for (const EventType answer : {ok, fail}) {
    EXPECT_EQ(recorded(ClientRequest::Counts::any_answer, true, answer), answer);
    EXPECT_EQ(recorded(ClientRequest::Counts::acknowledgement, true, answer), info);
    EXPECT_EQ(recorded(ClientRequest::Counts::acknowledgement, false, answer), answer == ok ? ok : info);
  }
}

TEST(SuiteScripts, ATimelyAnswerCountsOnlyUntilTheClientsHangUp) {
  for (const bool hangs_up : {false, true}) {
    EpisodeClients clients(find_workload("cas-register").value(), false, {"n1"}, false);
    clients.send({.kind = ClientRequest::Kind::swap, .counts = ClientRequest::Counts::timely_answer});
    Event event = clients.take({}, "n1", {"n1"}, std::chrono::seconds(1)).at(0);
    if (hangs_up) clients.hang_up();
    event.type = EventType::fail;
    EXPECT_EQ(clients.as_recorded(event).type, hangs_up ? EventType::info : EventType::fail);
  }
}

TEST(SuiteScripts, ConcurrentSwapsAllExpectTheLastAcknowledgedValue) {
  EpisodeClients clients(find_workload("cas-register").value(), false, {"n1"}, false);
  const auto send = [&](ClientRequest::Kind kind) {
    clients.send({.kind = kind, .effort = ClientRequest::Effort::once});
    return clients.take({}, "n1", {"n1"}, std::chrono::seconds(1)).at(0);
  };
  Event acknowledged = send(ClientRequest::Kind::put);
  send(ClientRequest::Kind::put);
  acknowledged.type = EventType::ok;
  clients.complete(acknowledged);
  const Value first = send(ClientRequest::Kind::swap).value, second = send(ClientRequest::Kind::swap).value;
  EXPECT_EQ(first.as_list()[0], acknowledged.value);
  EXPECT_EQ(second.as_list()[0], acknowledged.value);
  EXPECT_NE(first.as_list()[1], second.as_list()[1]);
}

// Answers each request at once, until the programs have started.
std::size_t start_programs(EpisodeClients& clients, std::size_t requests, EventType answer) {
  std::size_t reads = 0;
  while (!clients.start_programs("n1", requests)) {
    for (Event event : clients.take({}, "n1", {"n1"}, std::chrono::seconds(1))) {
      EXPECT_EQ(event.extra.get(keeps_clients_field), Value(true));
      event.type = answer;
      clients.complete(event);
      ++reads;
    }
  }
  return reads;
}

TEST(SuiteScripts, ABacklogGetsOnlyTheClientProgramsThatHaveStarted) {
  EpisodeClients clients(find_workload("register").value(), false, {"n1", "n2"}, /*are_programs=*/true);
  EXPECT_EQ(clients.free_clients("n1"), 1U);
  EXPECT_EQ(start_programs(clients, 12, EventType::ok), 13U);
  EXPECT_EQ(clients.free_clients("n1"), 12U);
  EXPECT_EQ(clients.free_clients("n2"), 1U);
  clients.stop_programs();
  EXPECT_EQ(clients.free_clients("n1"), 1U);
  EXPECT_EQ(start_programs(clients, 12, EventType::fail), 11U);
}

TEST(SuiteScripts, NoFurtherProgramIsStartedForANodeThatAnswersNoRead) {
  EpisodeClients clients(find_workload("register").value(), false, {"n1"}, /*are_programs=*/true);
  EXPECT_LT(start_programs(clients, 12, EventType::info), 12U);
  EXPECT_EQ(clients.free_clients("n1"), 1U);
}

TEST(SuiteScripts, AVariantNeedsAClientForEachWriteOfItsBacklog) {
  const suite::Needs needs = suite::needs_of(*suite::find_test("figure-8").value(), "backlog-12").value();
  EXPECT_GT(needs.leader_requests, 12U);
  EXPECT_EQ(needs.follower_requests, 1U);
}

TEST(SuiteScripts, WithoutDigestsATestThatCanDamageAFollowerIsFollowedByElections) {
  const auto elects_each_node = [](const char* test, bool has_digests) {
    ToyCluster cluster;
    cluster.shows_heartbeats = cluster.shows_replies = true;
    cluster.has_digests = has_digests;
    const auto steps = episode_records(cluster.play({{.test = test}})).at(0).test_steps;
    return std::ranges::any_of(steps, [](const auto& step) { return step.text.ends_with("elected and read."); });
  };
  EXPECT_TRUE(elects_each_node("concurrent-writes", false));
  EXPECT_FALSE(elects_each_node("concurrent-writes", true));
  EXPECT_FALSE(elects_each_node("follower-read", false));
}

}  // namespace
}  // namespace faultline::composed
