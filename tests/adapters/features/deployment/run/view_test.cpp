// Following the members of a running cluster. Unless a test says otherwise, it holds for both kinds of source.
#include <gtest/gtest.h>

#include <mutex>

#include "adapters/features/deployment/members/member_watch.hpp"

namespace faultline::members {
namespace {

// Servers by their host, in memory. Nothing is contacted.
struct Servers : MemberSource {
  explicit Servers(bool answers_prove_service) : MemberSource({.answers_prove_service = answers_prove_service}) {}

  Result<MemberReport> ask(const http::Url& url) override {
    const std::scoped_lock lock(mutex);
    asked.insert(url.given.host);
    if (!reports.contains(url.given.host)) return Error::environment("refused");
    MemberReport report = reports.at(url.given.host);
    report.members = listed;
    return report;
  }
  bool responds(const http::Url&, const std::string&) override { return false; }
  [[nodiscard]] Result<http::Url> url_of(const std::string& text) const override {
    return http::parse_url(text, false);
  }
  [[nodiscard]] live::ClusterLacks lacks(const MemberReport&, bool) const override { return {}; }
  PeerAnswer ask_peer(const http::Url& url) override {
    asked.insert(url.text);
    return url.given.port == peer_port ? PeerAnswer() : PeerAnswer{elsewhere, "no"};
  }
  std::optional<ActivePeers> ask_active_peers(const http::Url&, const std::string& id) override {
    return active.contains(id) ? std::optional(active.at(id)) : std::nullopt;
  }

  std::map<std::string, ActivePeers> active;  // by id
  std::map<std::string, MemberReport> reports;
  std::vector<ListedMember> listed;
  std::uint16_t peer_port = 8;
  PeerAnswer::Kind elsewhere = PeerAnswer::Kind::absent;
  std::mutex mutex;
  std::set<std::string> asked;
};

// The members a, b and c, on the hosts 192.0.2.1 to 192.0.2.3.
struct Cluster : testing::TestWithParam<bool> {
  Cluster() {
    for (const char* name : {"a", "b", "c"}) add(name);
    at("a").status.role = "leader";
  }
  static std::string host_of(const std::string& name) { return "192.0.2." + std::to_string(name[0] - 'a' + 1); }
  MemberReport& at(const std::string& name) { return servers.reports[host_of(name)]; }
  void stop(const std::string& name) { servers.reports.erase(host_of(name)); }
  void add(const std::string& name) {
    at(name) = {.status = {.role = "follower", .applied = 5}, .id = name, .cluster = "one"};
    listed.push_back({name, name, {host_of(name) + ":7"}, {host_of(name) + ":8"}});
  }
  MemberView connected(bool follows_members,
                       const std::vector<std::string>& hosts = {host_of("c"), host_of("a"), host_of("b")}) {
    std::vector<MemberEndpoint> named;
    for (const std::string& host : hosts)
      named.push_back({http::parse_url(host + ":7", false).value(), "n" + std::to_string(named.size() + 1)});
    MemberView view(servers, named, follows_members);
    EXPECT_TRUE(view.connect(now).ok());
    return view;
  }
  void watch(MemberView& view, int seconds) {
    for (int n = 0; n < seconds; ++n) view.refresh(now += std::chrono::seconds(1));
  }
  static bool may_pass(const MemberView& view) {
    return std::ranges::none_of(view.unexamined(), &live::Unexamined::is_required);
  }
  std::string missing_links(const MemberView& view) {
    return missing_links_text(find_missing_links(view, servers, [] { return false; }));
  }

  Servers servers{GetParam()};
  std::vector<ListedMember>& listed = servers.listed;
  Instant now{};
};
INSTANTIATE_TEST_SUITE_P(Sources, Cluster, testing::Bool(),
                         [](const auto& test) { return test.param ? "Etcd" : "Described"; });

// These concern a status that a member gives even while it is cut off.
struct StatusCluster : Cluster {};
INSTANTIATE_TEST_SUITE_P(Sources, StatusCluster, testing::Values(false), [](const auto&) { return "Described"; });

TEST_P(Cluster, AMemberThatAnswersAndStaysBehindIsNotHealthy) {
  MemberView view = connected(false);
  at("a").status.applied = at("b").status.applied = 9;
  watch(view, 1);
  EXPECT_TRUE(view.healthy_members().ok());
  watch(view, 2);
  EXPECT_EQ(view.healthy_members().error().message, "c does not serve: it stays at index 5, and the cluster is at 9");
}

TEST_P(Cluster, ClientsGoToANewAddressOnlyWithClusterAndIfItAnswersAsThatMember) {
  MemberView named = connected(false), following = connected(true);
  listed.pop_back();
  stop("c");
  add("d");
  at("d").id = "b";
  watch(following, 1);
  EXPECT_FALSE(may_pass(following));
  EXPECT_EQ(following.route_of("c").name, "a");
  at("d").id = "d";
  watch(following, 1);
  EXPECT_TRUE(may_pass(following));
  EXPECT_EQ(following.route_of("c").name, "d");
  EXPECT_EQ(following.changes(), "member c was removed, member d was added");
  servers.asked.clear();
  watch(named, 1);
  EXPECT_FALSE(may_pass(named));
  EXPECT_EQ(named.route_of("c").name, "a");
  EXPECT_FALSE(servers.asked.contains(host_of("d")));
}

TEST_P(Cluster, TheAddressOfARemovedMemberIsLeftAlone) {
  MemberView view = connected(true, {host_of("a")});
  listed.pop_back();
  stop("c");
  watch(view, 1);
  at("c") = {.id = "x", .cluster = "two"};
  servers.asked.clear();
  watch(view, 4);
  EXPECT_FALSE(servers.asked.contains(host_of("c")));
  EXPECT_FALSE(view.split());
}

TEST_P(Cluster, TwoMembersThatSwapTheirAddressesKeepTheirClients) {
  MemberView view = connected(true);
  std::swap(at("b"), at("c"));
  std::swap(listed[1].addresses, listed[2].addresses);
  watch(view, 1);
  EXPECT_EQ(view.route_of("b").url.given.host, host_of("c"));
  EXPECT_EQ(view.route_of("c").url.given.host, host_of("b"));
  EXPECT_EQ(view.healthy_members().value().size(), 3U);
}

TEST_P(Cluster, AMemberThatIsAddedAgainInItsPlaceIsAwaitedAtItsEndpoint) {
  MemberView view = connected(false);
  stop("c");
  listed.back() = {.id = "c2", .peer_addresses = listed.back().peer_addresses, .has_started = false};
  watch(view, 1);
  EXPECT_EQ(view.route_of("c").url.given.host, host_of("c"));
  EXPECT_FALSE(view.route_of("c").has_left || view.healthy_members().ok());
}

TEST_P(Cluster, AMemberThatHasMovedOutOfSightIsNotTheClustersFault) {
  MemberView view = connected(false);
  stop("c");
  watch(view, 1);
  EXPECT_TRUE(view.state().obstacles.empty());
  listed.back().addresses = {"192.0.2.9:7"};
  watch(view, 1);
  EXPECT_EQ(view.state().obstacles["c"], "it has moved to 192.0.2.9:7; add --cluster to follow it");
}

TEST_P(Cluster, ATunnelThatHasEndedIsNotTheClustersFault) {
  servers.reports["127.0.0.1"] = at("c");
  MemberView view = connected(false, {"127.0.0.1", host_of("a"), host_of("b")});
  servers.reports.erase("127.0.0.1");
  watch(view, 1);
  EXPECT_NE(view.state().obstacles["c"].find("a tunnel that has ended"), std::string::npos);
}

TEST_P(Cluster, OneAddressForAllMembersIsNamedAsTheCauseAndIsNoDamage) {
  for (ListedMember& member : listed) member.addresses = {host_of("a") + ":7"};
  const live::Unexamined gap = connected(true, {host_of("a")}).unexamined().at(0);
  EXPECT_TRUE(gap.reason.starts_with("all members are listed at 192.0.2.1:7") && gap.is_required) << gap.reason;
  EXPECT_FALSE(gap.is_damage);
  EXPECT_TRUE(may_pass(connected(true)));
  EXPECT_EQ(connected(true).nodes().size(), 3U);
}

TEST_P(Cluster, TwoProxiesOfOneMemberBothGetClients) {
  at("x") = at("y") = at("a");
  const MemberView view = connected(false, {host_of("x"), host_of("y")});
  EXPECT_EQ(view.nodes().size(), 2U);
  EXPECT_EQ(view.member_endpoints().size(), 1U);
}

TEST_P(Cluster, ALearnerThatNeverStartsFailsOnlyTheRunThatAddedIt) {
  MemberView view = connected(true);
  listed.push_back({.id = "d", .is_learner = true, .has_started = false});
  watch(view, 1);
  EXPECT_FALSE(may_pass(view));
  EXPECT_TRUE(may_pass(connected(true)) && connected(true).healthy_members().ok());
}

TEST_P(Cluster, ASecondClusterIdIsASplitAndANewIdOfAllIsNone) {
  for (const bool follows_members : {false, true}) {
    MemberView view = connected(follows_members);
    for (auto& [host, report] : servers.reports) report.cluster += "-restored";
    watch(view, 4);
    EXPECT_FALSE(view.split());
    EXPECT_TRUE(view.changes().starts_with("the cluster id changed"));
    const std::string own = std::exchange(at("c").cluster, "two");
    watch(view, 3);
    EXPECT_EQ(view.split().value_or(SystemEvent()).nodes.back(), "c");
    MemberView later = connected(true, {host_of("a")});
    watch(later, 2);
    EXPECT_TRUE(later.split());
    at("c").cluster = own;
  }
}

TEST_P(Cluster, APeerAddressOnWhichNothingListensDoesNotPass) {
  MemberView following = connected(true), named = connected(false);
  PeerCheck with_cluster, without;
  EXPECT_TRUE(with_cluster.examine(following, servers).empty() && without.examine(named, servers).empty());
  listed.back().peer_addresses = {host_of("c") + ":9"};
  watch(following, 1);
  watch(named, 1);
  EXPECT_TRUE(without.examine(named, servers).at(0).is_required);
  EXPECT_FALSE(servers.asked.contains(host_of("c") + ":9"));
  EXPECT_TRUE(PeerCheck().examine(following, servers).at(0).is_damage);
  servers.elsewhere = PeerAnswer::Kind::unreachable;
  EXPECT_TRUE(with_cluster.examine(following, servers).at(0).is_required);
  EXPECT_FALSE(PeerCheck().examine(following, servers).at(0).is_required);
}

TEST_P(Cluster, APeerAddressThatLeadsToAnotherMemberDoesNotPass) {
  MemberView view = connected(true);
  PeerCheck check;
  EXPECT_TRUE(check.examine(view, servers).empty());
  std::swap(listed[1].peer_addresses, listed[2].peer_addresses);
  watch(view, 1);
  const std::vector<PeerDoubt> doubts = check.examine(view, servers);
  EXPECT_EQ(std::ranges::count(doubts, true, &PeerDoubt::is_required), 2);
}

TEST_P(Cluster, MembersThatSwapTheirHostsRaiseNoDoubt) {
  MemberView view = connected(true);
  PeerCheck check;
  EXPECT_TRUE(check.examine(view, servers).empty());
  std::swap(listed[1].peer_addresses, listed[2].peer_addresses);
  std::swap(listed[1].addresses, listed[2].addresses);
  std::swap(at("b"), at("c"));
  watch(view, 2);
  EXPECT_TRUE(check.examine(view, servers).empty());
}

TEST_P(Cluster, PeerPortsThatAreAllClosedToClientsRaiseNoDoubt) {
  servers.peer_port = 0;
  EXPECT_TRUE(PeerCheck().examine(connected(true), servers).empty());
}

TEST_P(Cluster, VotersWithoutAnActivePeerDoNotPassAndAreNotSpare) {
  servers.active = {{"a", {"b", "c"}}, {"b", {}}, {"c", {"removed"}}};
  MemberWatch members(servers, [] { return false; });
  members.start(connected(true), std::chrono::hours(1));
  members.compare([](const MemberView&) { return ComparedMembers(); }, [] { return true; });
  EXPECT_EQ(members.unexamined().at(0).reason, "the metrics of b and c show no active peer");
  EXPECT_TRUE(members.unexamined().at(0).is_required);
  for (const live::MemberState& member : members.state().members)
    EXPECT_EQ(member.peer_doubt.empty(), member.name == "a");
}

TEST_P(Cluster, AVoterToWhichTheOthersCannotConnectIsBlamedAlone) {
  servers.active = {{"a", {"b"}}, {"b", {"a"}}, {"c", {"a", "b"}}};
  const auto missing = find_missing_links(connected(true), servers, [] { return false; });
  for (const std::string name : {"a", "b", "c"}) EXPECT_EQ(is_blamed(name, missing), name == "c");
}

TEST_P(Cluster, AVoterThatReconnectsInTimeRaisesNoDoubt) {
  servers.active["c"] = {};
  int samples = 0;
  const auto reconnect_later = [&] {
    if (++samples == 3) servers.active["c"] = {"a", "b"};
    return samples < 10;
  };
  EXPECT_TRUE(find_missing_links(connected(true), servers, reconnect_later).empty());
  EXPECT_EQ(samples, 3);
}

TEST_P(Cluster, NoConnectionIsExpectedToALearnerOrAMemberThatIsDown) {
  add("d");
  listed.back().is_learner = true;
  servers.active = {{"a", {"b"}}, {"d", {}}};
  MemberView view = connected(true);
  EXPECT_EQ(missing_links(view), "the metrics of a show no connection to c");
  stop("c");
  watch(view, 1);
  EXPECT_EQ(missing_links(view), "");
}

TEST_P(Cluster, ASingleEndpointNeedsOneActivePeerUnlessItIsTheOnlyVoter) {
  servers.active["a"] = {"b"};
  EXPECT_EQ(missing_links(connected(false, {host_of("a")})), "");
  servers.active["a"] = {};
  EXPECT_EQ(missing_links(connected(false, {host_of("a")})), "the metrics of a show no active peer");
  listed[1].is_learner = listed[2].is_learner = true;
  EXPECT_EQ(missing_links(connected(false, {host_of("a")})), "");
}

TEST_P(Cluster, WithoutIdsARemovalIsCountedAndNeverPasses) {
  for (auto& [host, report] : servers.reports) report.id.clear();
  MemberView view = connected(false);
  EXPECT_TRUE(may_pass(view));
  listed.pop_back();
  watch(view, 1);
  EXPECT_EQ(view.state().voters(), 2U);
  EXPECT_FALSE(may_pass(view));
}

TEST_P(StatusCluster, ALeaderThatHasJoinedGetsClients) {
  MemberView view = connected(true);
  add("d");
  std::swap(at("a").status, at("d").status);
  watch(view, 2);
  EXPECT_EQ(view.route_of(view.nodes().back()).name, "d");
}

TEST_P(StatusCluster, ALeaderWithoutAnEndpointIsNotTheClustersFault) {
  add("d");
  MemberView view = connected(false);
  watch(view, 2);
  EXPECT_TRUE(view.state().obstacles.empty());
  std::swap(at("a").status, at("d").status);
  watch(view, 2);
  EXPECT_EQ(view.state().obstacles.size(), 3U);
}

TEST_P(StatusCluster, OnlyALastingDifferenceOfClusterIdsIsASplit) {
  MemberView view = connected(false);
  at("c").cluster = "two";
  watch(view, 1);
  EXPECT_FALSE(view.split());
  watch(view, 2);
  EXPECT_TRUE(view.split());
}

}  // namespace
}  // namespace faultline::members
