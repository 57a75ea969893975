// What the status probe shows of a cluster that is already running.
#include <gtest/gtest.h>

#include "adapters/systems/running/digest_comparison.hpp"
#include "adapters/systems/running/member_comparison.hpp"

namespace faultline::systems {
namespace {

TEST(MemberReport, ListsTablesAndTextsGiveTheSameMembers) {
  const std::pair<const char*, StatusDescription> forms[] = {
      {R"({"m":[1,2],"v":[1],"a":{"2":"b:7"}})", {.members = "/m", .id = "/id", .voters = "/v", .addresses = "/a"}},
      {R"({"m":"1, 2","v":"1","a":"a:7,b:7"})", {.members = "/m", .id = "/id", .voters = "/v", .addresses = "/a"}},
      {R"({"m":{"1":"yes","2":"no"},"a":{"2":"b:7"}})",
       {.members = "/m", .id = "/id", .voters = "/m", .addresses = "/a", .voter = "yes"}},
      {R"([{"n":1},{"n":2,"learner":true,"a":"b:7"}])",
       {.members = "/*/n", .id = "/id", .voters = "/*/learner", .addresses = "/*/a", .voter = "false"}}};
  for (const auto& [answer, fields] : forms) {
    SCOPED_TRACE(answer);
    const auto members = member_report_in(answer, fields).value().members;
    ASSERT_EQ(members.size(), 2U);
    EXPECT_FALSE(members[0].is_learner);
    EXPECT_TRUE(members[1].is_learner);
    EXPECT_EQ(members[1].name + " " + members[1].address, "2 b:7");
  }
  EXPECT_TRUE(member_report_in(R"({"m":"5f1c"})", {.members = "/m"}).value().members.empty());
}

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

TEST(MemberComparison, AnotherListOfMembersIsAFindingOnlyWithinOneRelease) {
  const auto ask = [](const std::vector<live::Endpoint>&) {
    return std::vector<Result<MemberReport>>{MemberReport{{.digest = "x", .members = "a,b"}},
                                             MemberReport{{.digest = "x", .members = "b"}}};
  };
  const ComparisonOptions options{.is_final = true, .is_stopping = [] { return false; }};
  std::vector<MemberEndpoint> members{{.name = "a"}, {.name = "b"}};
  EXPECT_EQ(compare_members(members, ask, options).failure.value_or(SystemEvent()).what, "different members");
  members[1].report.release = "2";
  const ComparedMembers mixed = compare_members(members, ask, options);
  EXPECT_FALSE(mixed.failure);
  EXPECT_EQ(std::ranges::count(mixed.gaps, true, &live::Unexamined::is_required), 1);
}

// The members a, b and c, each on the host of its name. Nothing is contacted.
struct ViewedCluster : testing::Test {
  ViewedCluster() {
    for (const char* name : {"a", "b", "c"}) add(name);
    reports["a"].status.role = "leader";
  }
  void add(const std::string& name) {
    reports[name] = {.status = {.role = "follower", .applied = 5}, .id = name, .cluster = "one"};
    listed.push_back({name, name + ":7"});
  }
  MemberView connected(bool follows_members) {
    MemberView view(fields, {{"c", 7}, {"a", 7}, {"b", 7}}, follows_members,
                    [this](const std::vector<live::Endpoint>& addresses) {
                      std::vector<Result<MemberReport>> answers;
                      for (const live::Endpoint& address : addresses) {
                        answers.emplace_back(Error::environment("refused"));
                        if (!reports.contains(address.host)) continue;
                        reports[address.host].members = listed;
                        answers.back() = reports[address.host];
                      }
                      return answers;
                    });
    EXPECT_TRUE(view.connect(now).ok());
    return view;
  }
  void watch(MemberView& view, int seconds) {
    for (int n = 0; n < seconds; ++n) view.refresh(now += std::chrono::seconds(1));
  }
  static bool may_pass(const MemberView& view) {
    return std::ranges::none_of(view.unexamined(), &live::Unexamined::is_required);
  }

  StatusDescription fields;
  std::map<std::string, MemberReport> reports;
  std::vector<ListedMember> listed;
  Instant now{};
};

TEST_F(ViewedCluster, AMemberThatAnswersAndStaysBehindIsNotHealthy) {
  MemberView view = connected(false);
  reports["a"].status.applied = reports["b"].status.applied = 9;
  watch(view, 1);
  EXPECT_TRUE(view.healthy_members().ok());
  watch(view, 2);
  EXPECT_EQ(view.healthy_members().error().message, "c does not serve: it stays at index 5, and the cluster is at 9");
}

TEST_F(ViewedCluster, ClientsGoToANewAddressOnlyWithClusterAndIfItAnswersAsThatMember) {
  MemberView named = connected(false), following = connected(true);
  listed.pop_back();
  add("d");
  reports["d"].cluster = "two";
  watch(following, 1);
  EXPECT_FALSE(may_pass(following));
  EXPECT_EQ(following.route_of("c").name, "a");
  reports["d"].cluster = "one";
  watch(following, 1);
  watch(named, 1);
  EXPECT_TRUE(may_pass(following));
  EXPECT_EQ(following.route_of("c").name, "d");
  EXPECT_FALSE(may_pass(named));
  EXPECT_EQ(named.route_of("c").name, "a");
}

TEST_F(ViewedCluster, ALeaderThatHasJoinedGetsClients) {
  MemberView view = connected(true);
  add("d");
  std::swap(reports["a"].status, reports["d"].status);
  watch(view, 2);
  EXPECT_EQ(view.route_of(view.nodes().back()).name, "d");
}

TEST_F(ViewedCluster, ALeaderWithoutAnEndpointIsNotTheClustersFault) {
  add("d");
  MemberView view = connected(false);
  watch(view, 2);
  EXPECT_TRUE(view.state().obstacles.empty());
  std::swap(reports["a"].status, reports["d"].status);
  watch(view, 2);
  EXPECT_EQ(view.state().obstacles.size(), 3U);
}

TEST_F(ViewedCluster, WithoutIdsARemovalIsCountedAndNeverPasses) {
  for (auto& [host, report] : reports) report.id.clear();
  MemberView view = connected(false);
  EXPECT_TRUE(may_pass(view));
  listed.pop_back();
  watch(view, 1);
  EXPECT_EQ(view.state().voters(), 2U);
  EXPECT_FALSE(may_pass(view));
}

TEST_F(ViewedCluster, OnlyALastingDifferenceOfClusterIdsIsASplit) {
  MemberView view = connected(false);
  reports["c"].cluster = "two";
  watch(view, 1);
  EXPECT_FALSE(view.split());
  watch(view, 2);
  EXPECT_TRUE(view.split());
}

}  // namespace
}  // namespace faultline::systems
