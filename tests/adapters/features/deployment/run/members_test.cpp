// What the status probe shows of a cluster that is already running.
#include <gtest/gtest.h>

#include "adapters/features/deployment/described/status_comparison.hpp"
#include "adapters/features/stores/clients/status.hpp"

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
    EXPECT_EQ(members[1].id + " " + members[1].addresses.at(0), "2 b:7");
  }
  EXPECT_TRUE(member_report_in(R"({"m":"5f1c"})", {.members = "/m"}).value().members.empty());
}

TEST(MemberReport, ASecondAnswerHasTheListAndIsNotNeededOfAStartedCluster) {
  const StatusDescription fields{.members = "/*/id", .id = "/id", .names = "/*/name", .list = Probe()};
  const auto report =
      member_report_in(R"({"id":7})", fields, R"json([{"id":7,"name":"a"},{"id":8,"name":"(unknown)"}])json").value();
  ASSERT_EQ(report.members.size(), 2U);
  EXPECT_EQ(report.id + " " + report.members[0].name + " " + report.members[1].name, "7 a ");
  EXPECT_EQ(report.status.members, "[7,8]");
  EXPECT_EQ(status_in(R"({"id":7})", fields).value().members, "");
}

// The members a and b have the same data, and different lists.
struct TwoLists : members::MemberSource {
  TwoLists() : MemberSource({}) {}
  Result<members::MemberReport> ask(const http::Url& url) override {
    if (url.text == "a") return members::MemberReport{.status = {.digest = "x", .members = "a,b"}};
    return members::MemberReport{.status = {.digest = "x", .members = "b"}, .release = release_of_b};
  }
  bool responds(const http::Url&, const std::string&) override { return true; }
  [[nodiscard]] Result<http::Url> url_of(const std::string& listed) const override { return http::Url{listed}; }
  [[nodiscard]] live::ClusterLacks lacks(const members::MemberReport&, bool) const override { return {}; }

  std::string release_of_b;
};

TEST(StatusComparison, AnotherListOfMembersIsAFindingOnlyWithinOneRelease) {
  TwoLists source;
  std::vector<members::MemberEndpoint> endpoints;
  for (const char* name : {"a", "b"})
    endpoints.push_back({.url = {name}, .name = name, .report = source.ask({name}).value()});
  const auto compare = [&] {
    return compare_statuses(endpoints, source, true, {.is_final = true, .is_stopping = [] { return false; }});
  };
  EXPECT_EQ(compare().failure.value_or(SystemEvent()).what, "different members");
  source.release_of_b = "2";
  const members::ComparedMembers mixed = compare();
  EXPECT_FALSE(mixed.failure);
  EXPECT_EQ(std::ranges::count(mixed.gaps, true, &live::Unexamined::is_required), 1);
}

}  // namespace
}  // namespace faultline::systems
