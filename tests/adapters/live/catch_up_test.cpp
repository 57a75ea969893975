// The check between two episodes, and the judgement that a node is starved.
#include <gtest/gtest.h>

#include "adapters/live/replicas/catch_up.hpp"
#include "adapters/live/supervision/overload.hpp"
#include "workloads/recovery.hpp"
#include "workloads/service/expectation.hpp"

namespace faultline::live::catching_up {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Answers = ReplicaComparison::Answers;

NodeStatus leader(std::int64_t applied, const char* members = "a") {
  return {.role = "leader", .term = 2, .applied = applied, .members = members};
}
NodeStatus follower(std::int64_t applied, const char* members = "a") {
  return {.role = "follower", .term = 2, .applied = applied, .members = members};
}

// One round a second, of which the last is repeated up to the limit of 10 s: "SECONDS: FAILURE".
// n1 commits its first entry after `idle_rounds`.
std::string outcome(const std::vector<Answers>& rounds, const std::map<std::string, std::int64_t>& doubtful = {},
                    std::size_t idle_rounds = 0) {
  CatchUp catch_up(seconds(10), doubtful, Instant());
  std::size_t round = 0;
  for (;; ++round) {
    std::set<std::string> idle;
    if (round < idle_rounds) idle.insert("n1");
    catch_up.add(rounds[std::min(round, rounds.size() - 1)], Instant(seconds(round)), idle);
    if (catch_up.is_decided() || round == 10) break;
  }
  return std::to_string(round) + ": " + catch_up.failure().value_or(SystemEvent{.what = "none"}).what;
}

TEST(CatchUp, ADoubtfulNodeIsComparedOnceItCommitsAsFarAsTheLeader) {
  const auto committed = [](NodeStatus status, std::int64_t commit) { return status.commit = commit, status; };
  const auto with_commit = [&](std::int64_t commit) {
    return outcome({{{"n1", committed(leader(5), 9)}, {"n2", committed(follower(5, "b"), commit)}}}, {{"n2", 7}});
  };
  EXPECT_EQ(with_commit(9), "2: different members");
  EXPECT_EQ(with_commit(8), "2: none");
}

TEST(CatchUp, AFollowerThatKeepsAnsweringWithoutAdvancingIsNotMerelySlow) {
  const auto stands_still = [](std::int64_t step) {
    CatchUp catch_up(seconds(10), {}, Instant());
    for (std::int64_t round = 0; round < 60; ++round)
      catch_up.add({{"n1", leader(100)}, {"n2", follower(round * step / 20)}}, Instant(seconds(round)));
    return catch_up.stands_still();
  };
  EXPECT_TRUE(stands_still(0));
  EXPECT_FALSE(stands_still(1));
}

TEST(CatchUp, TheNodeThatAloneDiffersIsNamedEvenIfItLeads) {
  const auto detail = [](const char* third) {
    CatchUp catch_up(seconds(10), {}, Instant());
    for (const int second : {0, 5})
      catch_up.add({{"n1", leader(5, "a")}, {"n2", follower(5, "b")}, {"n3", follower(5, third)}},
                   Instant(seconds(second)));
    const SystemEvent failure = catch_up.failure().value_or(SystemEvent{.detail = "no failure"});
    EXPECT_EQ(failure.outlier, failure.detail.substr(0, 2));
    return failure.detail;
  };
  EXPECT_EQ(detail("a"), "n2 alone differs; the others agree.");
  EXPECT_EQ(detail("b"), "n1 alone differs; the others agree.");
  EXPECT_EQ(detail("c"), "");
}

// A poll in a wait whose limit is 10 s. All times are in seconds.
struct TimedPoll {
  service::Poll shows = service::Poll::not_reached;
  int began = 0, took = 0, lost = 0;
};

WaitResult result_after(const TimedPoll& poll) {
  const service::Duty duty{.kind = service::Duty::Kind::recovery, .limit = seconds(10), .is_promised = true};
  return service::judge({.subject = {service::Need::state},
                         .duty = std::make_shared<service::Duty>(duty),
                         .lost = seconds(poll.lost),
                         .last_poll = poll.shows,
                         .last_poll_began = Instant(seconds(poll.began))},
                        Instant(seconds(poll.began + poll.took)));
}

TEST(AwaitedState, IsBrokenOnlyByARefutationOrByAPollThatBeganAfterTheLimit) {
  EXPECT_EQ(result_after({.began = 9, .took = 50}), WaitResult::waiting);
  EXPECT_EQ(result_after({.began = 11}), WaitResult::broken);
  EXPECT_EQ(result_after({.shows = service::Poll::refuted}), WaitResult::broken);
  EXPECT_EQ(result_after({.shows = service::Poll::reached}), WaitResult::met);
  EXPECT_EQ(result_after({.shows = service::Poll::unknown, .began = 11}), WaitResult::not_observable);
}

TEST(AwaitedState, GetsItsLostTimeBackAndIsUndecidedAfterFourLimitsUnlessItIsStuck) {
  EXPECT_EQ(result_after({.began = 13, .lost = 4}), WaitResult::waiting);
  EXPECT_EQ(result_after({.began = 15, .lost = 4}), WaitResult::broken);
  EXPECT_EQ(result_after({.began = 40, .lost = 35}), WaitResult::undecided);
  EXPECT_EQ(result_after({.shows = service::Poll::stuck, .began = 39, .lost = 35}), WaitResult::waiting);
  EXPECT_EQ(result_after({.shows = service::Poll::stuck, .began = 40, .lost = 35}), WaitResult::broken);
}

TEST(CatchUp, AFollowerMustReachWhereTheLeaderWasAtFirst) {
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", follower(5)}}}), "10: never caught up");
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", follower(5)}}, {{"n1", leader(30)}, {"n2", follower(9)}}}), "1: none");
}

TEST(CatchUp, ALeaderMayBeBehindAnEarlierOne) {
  EXPECT_EQ(outcome({{{"n1", leader(8)}, {"n2", follower(9)}, {"n3", follower(8)}}}), "0: none");
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", follower(8)}, {"n3", follower(8)}},
                     {{"n1", follower(9)}, {"n2", leader(8)}, {"n3", follower(8)}}}),
            "1: none");
}

TEST(CatchUp, NoFollowerIsBlamedWithoutALeaderOrAnAnswer) {
  EXPECT_EQ(outcome({{{"n1", follower(9)}, {"n2", follower(5)}}}), "2: none");
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", Error::environment("timeout")}}}), "2: none");
}

TEST(CatchUp, OnlyMembersThatKeepDifferingAreAFinding) {
  const Answers same{{"n1", leader(9)}, {"n2", follower(9)}}, other{{"n1", leader(9)}, {"n2", follower(9, "b")}};
  EXPECT_EQ(outcome({other, other, same}), "2: none");
  EXPECT_EQ(outcome({other}), "2: different members");
}

TEST(CatchUp, OtherMembersCountOnlyOnceTheLeaderHasCommittedInItsTerm) {
  const Answers same{{"n1", leader(9)}, {"n2", follower(9)}}, other{{"n1", leader(9)}, {"n2", follower(9, "b")}};
  EXPECT_EQ(outcome({other}, {}, 99), "2: none");
  EXPECT_EQ(outcome({other}, {}, 2), "4: different members");
  EXPECT_EQ(outcome({other, other, other, same}, {}, 2), "3: none");
}

TEST(CatchUp, MembersThatMayDifferHideNoOtherFailure) {
  const auto with_digest = [](NodeStatus status, const char* digest) { return status.digest = digest, status; };
  EXPECT_EQ(outcome({{{"n1", with_digest(leader(9), "x")}, {"n2", with_digest(follower(9, "b"), "y")}}}, {}, 99),
            "2: different digests");
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", follower(9, "b")}, {"n3", follower(5)}}}, {}, 99),
            "10: never caught up");
}

TEST(CatchUp, ANodeThatMayBeRemovedIsComparedOnlyIfItStillFollows) {
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", follower(5, "b")}}}, {{"n2", 4}}), "2: none");
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", follower(9, "b")}}}, {{"n2", 9}}), "2: none");
  EXPECT_EQ(outcome({{{"n1", leader(9)}, {"n2", follower(9, "b")}}}, {{"n2", 4}}), "2: different members");
}

TEST(CpuWait, AThreadThatIdlesOrSpinsIsNotStarved) {
  EXPECT_FALSE(was_starved({.running = milliseconds(1), .waiting = milliseconds(100)}, seconds(1)));
  EXPECT_FALSE(was_starved({.running = milliseconds(200), .waiting = milliseconds(800)}, seconds(1)));
  EXPECT_TRUE(was_starved({.running = milliseconds(20), .waiting = milliseconds(900)}, seconds(1)));
}

}  // namespace
}  // namespace faultline::live::catching_up
