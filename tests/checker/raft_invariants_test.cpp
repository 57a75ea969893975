#include <faultline/raft_invariants.hpp>

#include <gtest/gtest.h>

namespace faultline {
namespace {

SystemEvent status_sample(int milliseconds, const char* node, int start, const char* role, int term,
                          std::optional<std::int64_t> commit = {}) {
  return {.kind = SystemEvent::Kind::status,
          .nodes = {node},
          .time = Instant(std::chrono::milliseconds(milliseconds)),
          .status = {.role = role, .term = term, .commit = commit},
          .start = start};
}

// Through the notes of a history.
std::string rules_broken_by(const std::vector<SystemEvent>& samples) {
  History history;
  for (const SystemEvent& sample : samples) EXPECT_TRUE(history.append(to_note(sample)).ok());
  std::string rules;
  for (const SystemEvent& event : broken_invariants(history)) rules += (rules.empty() ? "" : "; ") + event.what;
  return rules;
}

TEST(RaftInvariants, TwoLeadersMustHaveDifferentTermsHoweverFarApart) {
  const SystemEvent first = status_sample(0, "n1", 1, "leader", 2);
  EXPECT_EQ(
      rules_broken_by({first, status_sample(9000, "n2", 1, "leader", 2), status_sample(9900, "n2", 1, "leader", 2)}),
      "two leaders in a term");
  EXPECT_EQ(rules_broken_by({first, status_sample(1, "n2", 1, "leader", 3), status_sample(2, "n1", 1, "leader", 2)}),
            "");
}

TEST(RaftInvariants, TermAndCommitIndexNeverFallWhileADaemonRuns) {
  const SystemEvent first = status_sample(0, "n1", 1, "candidate", 5, 40);
  EXPECT_EQ(rules_broken_by({first, status_sample(1, "n1", 1, "follower", 4, 40)}), "term went back");
  EXPECT_EQ(
      rules_broken_by({first, status_sample(1, "n1", 1, "follower", 5), status_sample(2, "n1", 1, "follower", 5, 39)}),
      "commit index went back");
  EXPECT_EQ(rules_broken_by({first, status_sample(1, "n1", 2, "follower", 4, 0)}), "") << "both were only in memory";
}

TEST(RaftInvariants, ASettledTermSurvivesARestart) {
  const SystemEvent leads = status_sample(0, "n1", 1, "leader", 3), follows = status_sample(0, "n2", 1, "follower", 3);
  const SystemEvent forgot = status_sample(5000, "n2", 2, "follower", 0);
  EXPECT_EQ(rules_broken_by({follows, leads, status_sample(5000, "n1", 2, "follower", 2)}),
            "term went back after a restart");
  EXPECT_EQ(rules_broken_by({follows, leads, status_sample(1000, "n2", 1, "follower", 3), forgot, forgot}),
            "term went back after a restart");
  EXPECT_EQ(rules_broken_by({follows, leads, status_sample(999, "n2", 1, "follower", 3), forgot}), "")
      << "not for long";
  EXPECT_EQ(rules_broken_by({follows, status_sample(4000, "n2", 1, "follower", 3), forgot}), "") << "it had no leader";
  EXPECT_EQ(rules_broken_by({leads, status_sample(5000, "n1", 2, "follower", 2)}), "") << "a leader of nobody";
}

TEST(RaftInvariants, AWipedOrFaultyDiskMayForgetItsTerm) {
  const SystemEvent follows = status_sample(0, "n2", 1, "follower", 3), leads = status_sample(0, "n1", 1, "leader", 3);
  const SystemEvent forgot = status_sample(5000, "n1", 2, "follower", 0);
  SystemEvent wiped = forgot, corrupted = forgot, slow = leads;
  wiped.wipes = 1;
  corrupted.excuse = slow.excuse = "its disk";
  EXPECT_EQ(rules_broken_by({follows, leads, wiped}), "");
  EXPECT_EQ(rules_broken_by({follows, leads, corrupted}), "");
  EXPECT_EQ(rules_broken_by({follows, slow, forgot}), "");
}

}  // namespace
}  // namespace faultline
