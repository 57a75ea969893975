// The status probe, the comparison of replicas, and the assertions of the Antithesis SDKs.
#include <gtest/gtest.h>

#include <semaphore>

#include "adapters/live/replicas/replicas.hpp"
#include "adapters/live/supervision/assertions.hpp"
#include "adapters/live/supervision/status_watch.hpp"

namespace faultline::live {
namespace {

using Replica = std::pair<std::optional<std::int64_t>, const char*>;  // applied index and digest

// One round a second: "decided in ROUND: FAILURE".
std::string compared(const std::vector<std::pair<Replica, Replica>>& rounds) {
  ReplicaComparison comparison;
  int round = 0;
  for (const auto& [a, b] : rounds) {
    if (comparison.is_decided()) break;
    comparison.add({{"n1", NodeStatus{.applied = a.first, .digest = a.second}},
                    {"n2", NodeStatus{.applied = b.first, .digest = b.second}}},
                   Instant(std::chrono::seconds(++round)));
  }
  return (comparison.is_decided() ? "decided in " + std::to_string(round) : "undecided") + ": " +
         comparison.failure().value_or(SystemEvent{.what = "agree"}).what;
}

TEST(ReplicaComparison, OnlyADifferenceThatLastsIsADivergence) {
  const std::pair<Replica, Replica> same{{7, "a"}, {7, "a"}}, other{{7, "a"}, {7, "b"}};
  EXPECT_EQ(compared({same, other}), "decided in 1: agree");
  EXPECT_EQ(compared({other, other, same}), "decided in 3: agree");
  EXPECT_EQ(compared({other, other, other, same}), "decided in 3: different digests");
  const std::pair<Replica, Replica> unplaced{{{}, "a"}, {{}, "b"}};
  EXPECT_EQ(compared({unplaced, unplaced, unplaced, unplaced}), "undecided: different digests")
      << "it may still converge";
}

TEST(ReplicaComparison, ANodeMustReachWhereTheOthersWere) {
  const std::pair<Replica, Replica> lags{{7, "a"}, {5, "b"}}, moves{{9, "c"}, {8, "d"}};
  EXPECT_EQ(compared({lags, lags, lags, lags, lags, lags}), "undecided: never caught up");
  EXPECT_EQ(compared({lags, moves, moves, moves, moves, moves}), "decided in 6: agree");
}

TEST(ReplicaComparison, AProbeThatNeverAnswersProvesNothing) {
  ReplicaComparison comparison;
  comparison.add({{"n1", NodeStatus{.applied = 1}}, {"n2", Error::environment("HTTP 404")}}, Instant());
  EXPECT_FALSE(comparison.is_decided());
  EXPECT_EQ(comparison.failure().value().kind, SystemEvent::Kind::inconclusive);
}

TEST(StatusWatch, RecordsChangesWithTheirStartAndNothingFromBeforeTheRun) {
  std::vector<std::string> recorded;
  StatusWatch watch({.in_log = status_by_pattern(R"(now (?<role>\w+) (?<term>\d+) (?<commit>\d+))", "master")},
                    {NodePlace{.name = "n1"}}, [&](const SystemEvent& sample) {
                      recorded.push_back(std::to_string(sample.start) + " " + sample.status.to_string());
                    });
  watch.restart(0, /*is_wiped=*/true);
  for (const char* line : {"now slave 9 1", "now slave 2 1"}) watch.read_line(0, line);
  watch.begin([] { return true; }, Duration());
  for (const char* line : {"hello", "now MASTER 3 4"}) watch.read_line(0, line);
  EXPECT_TRUE(watch.leads(0));
  for (const char* line : {"now MASTER 3 8", "now MASTER 3 6"}) watch.read_line(0, line);
  watch.restart(0, /*is_wiped=*/false);
  EXPECT_FALSE(watch.leads(0));
  watch.read_line(0, "now slave 3 0");
  EXPECT_EQ(recorded, (std::vector<std::string>{"1 slave in term 2, commit 1", "1 leader in term 3, commit 4",
                                                "1 leader in term 3, commit 8", "1 leader in term 3, commit 6",
                                                "2 slave in term 3, commit 0"}));
}

TEST(StatusWatch, ARequestDuringAnAttemptGetsALaterSample) {
  std::counting_semaphore<> asked(0), may_answer(0), attempted(0);
  std::int64_t term = 0;
  const auto ask = [&](const NodePlace&, Duration, bool) -> Result<NodeStatus> {
    asked.release();
    may_answer.acquire();
    return NodeStatus{.role = "follower", .term = ++term};
  };
  StatusWatch watch({.ask = ask, .interval = std::chrono::hours(1)}, {NodePlace{.name = "n1"}},
                    [](const SystemEvent&) {});
  watch.set_running(0, true);
  watch.begin([] { return true; }, Duration(), {.attempted = [&] { attempted.release(); }});
  asked.acquire();
  const Instant requested = steady_now();
  watch.request(0);
  may_answer.release(2);
  attempted.acquire();
  EXPECT_GE(watch.views()[0].sampled, requested);
  EXPECT_EQ(watch.views()[0].status.value().term, 2);
}

TEST(StatusWatch, AStatusFromALogIsAsOldAsTheLastReadOfIt) {
  std::counting_semaphore<> attempted(0);
  std::atomic<const char*> log = "now slave 1";
  StatusWatch watch(
      {.in_log = status_by_pattern(R"(now (?<role>\w+) (?<term>\d+))", "master"), .interval = std::chrono::hours(1)},
      {NodePlace{.name = "n1"}}, [](const SystemEvent&) {});
  watch.begin([] { return true; }, Duration(),
              {.read_log = [&](std::size_t node) { watch.read_line(node, log.load()); },
               .attempted = [&] { attempted.release(); }});
  watch.request(0);
  attempted.acquire();
  log = "now master 2";
  const Instant logged = steady_now();
  EXPECT_LE(watch.views()[0].sampled, logged);
  watch.request(0);
  attempted.acquire();
  EXPECT_GE(watch.views()[0].sampled, logged);
  EXPECT_TRUE(watch.views()[0].status.value().leads());
}

TEST(StatusWatch, TheLogGivesRoleAndTermEvenWhileTheProbeHangs) {
  std::counting_semaphore<> attempted(0);
  std::atomic<bool> hangs = true;
  const auto ask = [&](const NodePlace&, Duration, bool) -> Result<NodeStatus> {
    hangs.wait(true);
    return NodeStatus{.role = "follower", .term = 1, .commit = 7};
  };
  StatusWatch watch({.ask = ask, .in_log = status_by_pattern(R"(now (?<role>\w+) (?<term>\d+))", "master")},
                    {NodePlace{.name = "n1"}}, [](const SystemEvent&) {});
  watch.set_running(0, true);
  watch.begin([] { return true; }, Duration(),
              {.read_log = [&](std::size_t node) { watch.read_line(node, "now master 2"); },
               .attempted = [&] { attempted.release(); }});
  watch.request(0);
  attempted.acquire();
  EXPECT_EQ(watch.views()[0].status.value_or(NodeStatus()).to_string(), "leader in term 2");
  hangs = false;
  hangs.notify_all();
  attempted.acquire();
  EXPECT_EQ(watch.views()[0].status.value().to_string(), "leader in term 2, commit 7");
}

std::optional<SystemEvent::Kind> kind_of_assertion(const std::string& type, bool must_hit, bool hit, bool condition) {
  const auto text = [](bool flag) { return std::string(flag ? "true" : "false"); };
  const auto event =
      assertion_in(R"(n1 | {"antithesis_assert":{"id":"p","assert_type":")" + type + R"(","must_hit":)" +
                       text(must_hit) + R"(,"hit":)" + text(hit) + R"(,"condition":)" + text(condition) + "}}",
                   "n1");
  return event ? std::optional(event->kind) : std::nullopt;
}

TEST(Assertions, OnlyAFalseAlwaysAndAReachedUnreachableFail) {
  using enum SystemEvent::Kind;
  for (const bool must_hit : {true, false}) {
    EXPECT_EQ(kind_of_assertion("always", must_hit, true, false), asserted);
    EXPECT_EQ(kind_of_assertion("always", must_hit, true, true), std::nullopt);
    EXPECT_EQ(kind_of_assertion("always", must_hit, false, false), std::nullopt);
  }
  EXPECT_EQ(kind_of_assertion("reachability", false, true, false), asserted);
  EXPECT_EQ(kind_of_assertion("reachability", false, true, true), asserted);
  EXPECT_EQ(kind_of_assertion("reachability", false, false, false), std::nullopt);
  EXPECT_EQ(kind_of_assertion("reachability", true, false, true), declared);
  EXPECT_EQ(kind_of_assertion("reachability", true, true, true), reached);
  EXPECT_EQ(kind_of_assertion("sometimes", true, true, false), declared);
  EXPECT_EQ(kind_of_assertion("sometimes", true, true, true), reached);
  for (const char* line : {R"("antithesis_assert")", R"({"antithesis_assert":7})", R"({"antithesis_assert":{"id")"})
    EXPECT_FALSE(assertion_in(line, "n1").has_value()) << line;
}

}  // namespace
}  // namespace faultline::live
