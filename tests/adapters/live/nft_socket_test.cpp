// The rules that are sent through netlink, as `nft` reads them back, and what a filter knows of the connections that it cuts.
#include "adapters/live/partition/nft_socket.hpp"

#include <gtest/gtest.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <cerrno>
#include <future>
#include <thread>

#include <faultline/live/leftovers.hpp>

#include "adapters/live/leftovers/namespaces.hpp"
#include "adapters/live/local/ports.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/live/partition/packet_filter.hpp"
#include "history/base/phrases.hpp"
#include "tests/support/failing_call.hpp"

namespace faultline::live {
namespace {

// Does the work on a new thread, whose calls of socket(2) fail with `error`. The filter ends with the thread.
template <class Work>
auto with_failing_sockets(unsigned error, Work work) {
  const auto fail_and_work = [&] {
    EXPECT_EQ(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), 0);
    EXPECT_TRUE(fail_system_call(SYS_socket, error));
    return work();
  };
  return std::async(std::launch::async, fail_and_work).get();
}

TEST(NftSocket, IsNotOfferedWhereTheSystemLacksTheProtocol) {
  EXPECT_FALSE(with_failing_sockets(EPROTONOSUPPORT, NftSocket::is_offered));
  const auto tool = with_failing_sockets(EPROTONOSUPPORT, choose_filter_tool);
  EXPECT_TRUE(!tool.ok() || tool.value() == FilterTool::iptables);
}

TEST(NftSocket, ReportsEveryOtherFailureToOpen) {
  EXPECT_TRUE(with_failing_sockets(EMFILE, NftSocket::is_offered));
  const auto opened = with_failing_sockets(EMFILE, [] { return NftSocket::open(""); });
  ASSERT_FALSE(opened.ok());
  EXPECT_NE(opened.error().to_string().find("Too many open files"), std::string::npos);
}

class FilterInNamespace : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "needs root";
    ASSERT_TRUE(create_namespace(name_).ok());
    run({"ip", "link", "set", "lo", "up"});
  }
  void TearDown() override { EXPECT_TRUE(!namespace_exists(name_) || delete_namespace(name_).ok()); }

  std::string run(const std::vector<std::string>& command) {
    const auto output = run_checked(command, "", space_);
    EXPECT_TRUE(output.ok()) << output.error().to_string();
    return output ? output.value() : "";
  }

  Lines listed_rules(const FilterSpec& plan, const Dropped& dropped) {
    PacketFilter filter(FilterTool::nft, plan, space_);
    EXPECT_TRUE(filter.set_up().ok());
    EXPECT_TRUE(filter.drop(dropped).ok());
    Lines rules;
    for (const std::string& line : split(run({"nft", "list", "ruleset"}), '\n')) {
      if (line.ends_with("accept") || line.ends_with("drop")) rules.push_back(line.substr(2));
    }
    return rules;
  }

  // Cuts a connection within this namespace, lets `interfere` act, and sends a byte on the connection.
  std::set<std::size_t> heard_after(FilterTool tool, const std::function<void()>& interfere) {
    Descriptor listener, client;
    EXPECT_TRUE(run_in_namespace(space_, [&] {
                  listener = listen_at({"127.0.0.1", 0});
                  client = connect_to({"127.0.0.1", local_port_of(listener)}, std::chrono::seconds(60));
                }).ok());
    PacketFilter filter(tool, {.name = "fl_x", .sources = {"10.0.0.1", "127.0.0.1"}}, space_);
    EXPECT_TRUE(filter.set_up().ok());
    EXPECT_TRUE(filter.drop({.sources = {0, 1}}).ok());
    interfere();
    std::this_thread::sleep_for(2 * PacketFilter::cut_margin);
    EXPECT_EQ(::send(client.get(), "x", 1, 0), 1);
    return filter.sources_still_heard(/*are_packets_queued=*/false).value();
  }

  void accept_all_first() { run({"iptables", "-I", "INPUT", "-j", "ACCEPT"}); }

  const std::string name_ = "fl-" + fresh_run_id() + "-filter";
  const std::string space_ = namespace_path(name_);
};

TEST_F(FilterInNamespace, TheHarnessIsAcceptedAfterItsClientsAndBeforeTheNodes) {
  const FilterSpec plan{.name = "fl_x",
                        .harness = "10.0.0.9",
                        .sources = {"10.0.0.1", "10.0.0.2"},
                        .clients = "10.0.0.9",
                        .client_port = 2379};
  EXPECT_EQ(listed_rules(plan, {.sources = {1}, .others = {"10.0.64.7"}, .clients = {{10000, 10099}}}),
            (Lines{R"(ip saddr 10.0.0.9 tcp sport 10000-10099 tcp dport 2379 counter name "from_others" drop)",
                   R"(ip saddr 10.0.0.9 accept)", R"(ip saddr 10.0.0.2 counter name "from_1" drop)",
                   R"(ip saddr 10.0.64.7 counter name "from_others" drop)",
                   R"(ip daddr 10.0.0.9 tcp sport 2379 tcp dport 10000-10099 counter name "from_others" drop)"}));
  EXPECT_EQ(listed_rules(plan, {}), Lines());
}

TEST_F(FilterInNamespace, ACutThatExpiresMatchesThePeerPortsOfBothFamilies) {
  const FilterSpec plan{.name = "fl_x",
                        .sources = {"10.0.0.1"},
                        .ports = {{"udp", 2380}},
                        .more_addresses = {{"fd00::1"}},
                        .expires = true};
  EXPECT_EQ(listed_rules(plan, {.sources = {0}}),
            (Lines{"meta nfproto != @in_force accept", "icmpv6 type 135-136 accept",
                   R"(ip saddr 10.0.0.1 udp sport 2380 counter name "from_0" drop)",
                   R"(ip saddr 10.0.0.1 udp dport 2380 counter name "from_0" drop)",
                   R"(ip6 saddr fd00::1 udp sport 2380 counter name "from_0" drop)",
                   R"(ip6 saddr fd00::1 udp dport 2380 counter name "from_0" drop)"}));
}

TEST_F(FilterInNamespace, AThousandRulesFitIntoOneTransaction) {
  FilterSpec plan{.name = "fl_x", .sources = {"10.0.0.1"}};
  for (std::uint16_t port = 1; port <= 500; ++port) plan.ports.emplace("tcp", port);
  EXPECT_EQ(listed_rules(plan, {.sources = {0}}).size(), 1000U);
}

TEST_F(FilterInNamespace, ARuleThatTheKernelRefusesIsAnError) {
  PacketFilter filter(FilterTool::nft, {.name = "fl_x", .sources = {"10.0.0.1"}}, space_);
  ASSERT_TRUE(filter.set_up().ok());
  run({"nft", "flush", "ruleset"});
  EXPECT_FALSE(filter.is_set_up().value());
  EXPECT_FALSE(filter.drop({.sources = {0}}).ok());
}

TEST_F(FilterInNamespace, AnOpenConnectionIsHeardIfAnotherRuleComesBeforeIptables) {
  EXPECT_EQ(heard_after(FilterTool::iptables, [this] { accept_all_first(); }), std::set<std::size_t>{1});
}

TEST_F(FilterInNamespace, NoRuleOfIptablesComesBeforeNftables) {
  EXPECT_TRUE(heard_after(FilterTool::nft, [this] { accept_all_first(); }).empty());
}

TEST_F(FilterInNamespace, ACutByIptablesIsUnconfirmedIfTheKernelListsNoConnections) {
  PacketFilter filter(FilterTool::iptables, {.name = "fl_x", .sources = {"10.0.0.1"}}, space_);
  ASSERT_TRUE(filter.set_up().ok());
  ASSERT_TRUE(filter.drop({.sources = {0}}).ok());
  const auto look = [&] { return filter.sources_still_heard(/*are_packets_queued=*/false); };
  EXPECT_TRUE(look().ok());
  EXPECT_FALSE(with_failing_sockets(EPROTONOSUPPORT, look).ok());
}

}  // namespace
}  // namespace faultline::live
