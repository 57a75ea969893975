// Comparing the digests of members.
#include <gtest/gtest.h>

#include "adapters/live/replicas/member_comparison.hpp"

namespace faultline::members {
namespace {

NodeStatus with_digest(std::int64_t applied, const char* digest) { return {.applied = applied, .digest = digest}; }

TEST(DigestComparison, MembersAgreeThatAreNeverAtOneIndexAtOnce) {
  DigestComparison comparison({"a", "b"});
  comparison.add({{"a", with_digest(2, "y")}, {"b", with_digest(1, "x")}});
  EXPECT_EQ(comparison.behind(), DigestComparison::Names{"b"});
  comparison.add({{"a", with_digest(3, "z")}, {"b", with_digest(2, "y")}});
  EXPECT_TRUE(comparison.behind().empty() && comparison.agree());
}

TEST(DigestComparison, OnlyADifferenceThatIsShownTwiceCounts) {
  DigestComparison comparison({"a", "b", "c"});
  const std::map<std::string, NodeStatus> round{
      {"a", with_digest(2, "x")}, {"b", with_digest(2, "y")}, {"c", with_digest(2, "y")}};
  comparison.add(round);
  EXPECT_FALSE(comparison.agree() || comparison.difference());
  comparison.add(round);
  EXPECT_EQ(comparison.difference().value_or(DigestComparison::Difference()).outlier, "a");
}

Digest digest_of(const char* text, const char* basis = "") { return {{.digest = text}, basis}; }

// The last round is repeated.
MemberComparison compared(ComparedPart::Timing timing, const std::vector<DigestRound>& rounds) {
  MemberComparison comparison({.moment = "Now", .is_final = true, .is_stopping = [] { return false; }});
  std::size_t asked = 0;
  comparison.compare({.name = "keys",
                      .signature = "different keys",
                      .members = {"a", "b", "c"},
                      .timing = timing,
                      .ask = [&] { return rounds[std::min(asked++, rounds.size() - 1)]; },
                      .describe = [](auto&) { return "differ"; }});
  return comparison;
}

TEST(MemberComparison, EveryTimingFindsADifferenceWithinOneBasisAndOnlyThere) {
  using enum ComparedPart::Timing;
  for (const ComparedPart::Timing timing : {pinned, current, sampled}) {
    const DigestRound within{{"a", digest_of("x", "1")}, {"b", digest_of("y", "2")}, {"c", digest_of("z", "2")}};
    EXPECT_EQ(compared(timing, {within}).failure().value_or(SystemEvent()).line, "Now, b and c differ");
    const DigestRound across{{"a", digest_of("x", "1")}, {"b", digest_of("y", "2")}, {"c", digest_of("y", "2")}};
    EXPECT_EQ(compared(timing, {across}).summary(), "keys: 2 of 3 members agree (a: no other member answered with 1)");
    const DigestRound silent{{"a", digest_of("x")}, {"b", Error::environment("down")}, {"c", digest_of("x")}};
    EXPECT_EQ(compared(timing, {silent}).summary(), "keys: 2 of 3 members agree (b: down)");
  }
}

TEST(MemberComparison, AChangeBetweenTwoAnswersIsNoDifference) {
  const DigestRound during{{"a", digest_of("old")}, {"b", digest_of("new")}, {"c", digest_of("new")}};
  const DigestRound after{{"a", digest_of("new")}, {"b", digest_of("new")}, {"c", digest_of("new")}};
  EXPECT_EQ(compared(ComparedPart::Timing::current, {during, after}).summary(), "keys: 3 of 3 members agree");
  EXPECT_EQ(compared(ComparedPart::Timing::pinned, {during, after}).failure().value_or(SystemEvent()).outlier, "a");
}

}  // namespace
}  // namespace faultline::members
