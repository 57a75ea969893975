// Ways in: keys of ssh-agent, and sudo.
#include <gtest/gtest.h>

#include "adapters/features/deployment/remote/link/node_link.hpp"
#include "nodes.hpp"
#include "tests/support/paths.hpp"

namespace faultline::live::remote {
namespace {

using test::is_ok;
using test::Nodes;

LinkOptions link_options(const InventoryNode& node, const Nodes& nodes) {
  return {.node = node,
          .state = nodes.state(node.name).string(),
          .run_id = fresh_run_id(),
          .time_to_live = std::chrono::seconds(30),
          .agent = agent_at(built_path("bin/faultline-agent")).value()};
}

TEST(RemoteAccess, AKeyOfTheSshAgentLetsInWithoutAFile) {
  FL_SKIP_UNLESS(test::can_host_nodes());
  Nodes nodes({"n1"});
  const std::string socket = (nodes.folder() / "agent").string();
  Daemon agent({.name = "ssh-agent",
                .command = {"ssh-agent", "-D", "-a", socket},
                .environment = {},
                .log_file = nodes.folder() / "agent.log"},
               nullptr);
  ASSERT_TRUE(is_ok(agent.start()));
  ASSERT_TRUE(live::test::eventually([&] { return std::filesystem::exists(socket); }));
  InventoryNode node = nodes.parsed().nodes.front();
  node.ssh.key.clear();
  const char* home_before = std::getenv("HOME");
  const std::string home = home_before == nullptr ? "" : home_before;
  ::setenv("HOME", nodes.folder().path().c_str(), 1);  // no keys of whoever runs this
  ::setenv("SSH_AUTH_SOCK", socket.c_str(), 1);
  const auto before = ssh::Session::connect(node.ssh);
  ASSERT_FALSE(before.ok());
  EXPECT_NE(before.error().message.find("refused key: the server does not accept any key of ssh-agent"),
            std::string::npos)
      << before.error().message;
  ASSERT_TRUE(is_ok(run_checked({"ssh-add", "-q", (nodes.folder() / "id").string()}, "", "")));
  EXPECT_TRUE(is_ok(ssh::Session::connect(node.ssh)));
  ::unsetenv("SSH_AUTH_SOCK");
  ::setenv("HOME", home.c_str(), 1);
}

TEST(RemoteAccess, NoSocketOutlivesItsSession) {
  FL_SKIP_UNLESS(test::can_host_nodes());
  Nodes nodes({"n1"});
  const ssh::Address good = nodes.parsed().nodes.front().ssh;
  ssh::Address unknown_host = good, unknown_user = good, broken_proxy = good;
  unknown_host.known_hosts = "/dev/null";
  unknown_user.user = "no-such-user";
  broken_proxy.proxy_command = "false";
  const auto descriptors = [] { return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/fd")); };
  const auto before = descriptors();
  EXPECT_TRUE(is_ok(ssh::Session::connect(good)));
  for (const auto& address : {unknown_host, unknown_user, broken_proxy})
    EXPECT_FALSE(ssh::Session::connect(address).ok());
  EXPECT_EQ(descriptors(), before);
}

TEST(RemoteAccess, WithSudoTheAgentWorksAsRoot) {
  FL_SKIP_UNLESS(test::can_host_nodes());
  FL_SKIP_UNLESS(find_program("sudo"));
  Nodes nodes({"n1"});
  InventoryNode node = nodes.parsed("sudo = true").nodes.front();
  ASSERT_TRUE(node.sudo);
  NodeLink link(link_options(node, nodes));
  ASSERT_TRUE(is_ok(link.connect()));
  const auto hello = link.start_keeper();
  ASSERT_TRUE(is_ok(hello));
  EXPECT_EQ(hello.value().value("uid", -1), 0);
  const auto agents = test::agents_in(nodes.state("n1"));
  ASSERT_FALSE(agents.empty());
  for (const pid_t pid : agents) {
    EXPECT_NE(read_proc("/proc/" + std::to_string(pid) + "/environ").find("SUDO_UID="), std::string::npos);
  }
  EXPECT_TRUE(is_ok(link.ask({{"do", "end"}})));
}

}  // namespace
}  // namespace faultline::live::remote
