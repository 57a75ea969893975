#include "adapters/features/deployment/remote/members/peer_links.hpp"

#include <gtest/gtest.h>

namespace faultline::live::remote {
namespace {

using Ports = std::set<std::uint16_t>;

// Clients reach member N at 10.0.0.N:80. Its host is on two more networks.
std::vector<SurveyedMember> two_members() {
  std::vector<SurveyedMember> members;
  for (const std::string number : {"1", "2"}) {
    SurveyedMember& member = members.emplace_back();
    member.client.host = "10.0.0." + number;
    member.client.port = 80;
    member.survey.addresses = {"127.0.0.1", member.client.host, "10.1.0." + number, "10.2.0." + number};
    member.survey.tcp = {{"0.0.0.0", 80}, {"0.0.0.0", 81}, {"127.0.0.1", 9000}};
  }
  return members;
}

TEST(PeerLinks, ConnectionsShowTheNetworkOfThePeersAndForwardedRequestsDoNot) {
  auto members = two_members();
  members[0].survey.outgoing = {{"10.1.0.1", {"10.1.0.2", 81}}, {"10.0.0.1", {"10.0.0.2", 80}}};
  const auto links = find_peer_links(members);
  EXPECT_EQ(links[0].addresses, std::set<std::string>{"10.1.0.1"});
  EXPECT_EQ(links[1].addresses, std::set<std::string>{"10.1.0.2"});
  EXPECT_EQ(links[1].ports, Ports{81});
}

TEST(PeerLinks, AMemberMayConnectFromAnotherAddressThanItsListedOne) {
  auto members = two_members();
  members[0].listed = {{.host = "10.1.0.1", .port = 81}};
  members[0].survey.outgoing = {{"10.2.0.1", {"10.1.0.2", 81}}};
  const PeerLinks links = find_peer_links(members).front();
  EXPECT_EQ(links.address, "10.1.0.1");
  EXPECT_EQ(links.addresses, (std::set<std::string>{"10.1.0.1", "10.2.0.1"}));
}

TEST(PeerLinks, EachAddressOfANameCountsIfTheMemberListensOnIt) {
  auto members = two_members();
  members[0].survey.addresses.insert("fd00::1");
  members[1].resolved = {"10.1.0.1", "fd00::1"};
  EXPECT_EQ(find_peer_links(members).front().addresses, std::set<std::string>{"10.1.0.1"});
  members[0].survey.tcp.emplace("::", 81);
  EXPECT_EQ(find_peer_links(members).front().addresses, (std::set<std::string>{"10.1.0.1", "fd00::1"}));
}

TEST(PeerLinks, PeersMayShareThePortOfTheClients) {
  auto members = two_members();
  members[0].survey.outgoing = {{"10.0.0.1", {"10.0.0.2", 80}}};
  EXPECT_TRUE(find_peer_links(members).front().ports.contains(80));
}

TEST(PeerLinks, WithoutConnectionsTheBoundAddressCountsAndElseThatOfTheClients) {
  auto members = two_members();
  members[0].survey.udp = {{"10.2.0.1", 82}};
  const auto links = find_peer_links(members);
  EXPECT_EQ(links[0].address, "10.2.0.1");
  EXPECT_EQ(links[0].ports, (Ports{81, 82}));
  EXPECT_EQ(links[1].address, "10.0.0.2");
}

}  // namespace
}  // namespace faultline::live::remote
