// The gate on both networks. The test plays the nodes n1 and n2 with sockets of its own, and decides as a script would.
#include "adapters/live/gate/gate.hpp"

#include <gtest/gtest.h>
#include <poll.h>

#include <deque>

#include <faultline/live/leftovers.hpp>

#include "adapters/live/local/spawn.hpp"
#include "support.hpp"

namespace faultline::live {
namespace {

class GateTest : public testing::TestWithParam<NetworkKind> {
 protected:
  struct Ends {
    Descriptor n1, n2;
  };

  void SetUp() override {
    if (GetParam() == NetworkKind::namespaces) {
      FL_SKIP_UNLESS(running_as_root());
    }
    network_ =
        make_network({.nodes = {"n1", "n2"}, .run_id = fresh_run_id(), .kind = GetParam(), .needs = {.gate = true}})
            .value();
    const auto up = network_->set_up();
    ASSERT_TRUE(up.ok()) << up.error().to_string();
    ASSERT_TRUE(network_->daemon_started("n1", ::getpid()).ok());
    listener_ = bound("n2", network_->addresses("n2").peer_listen, SOCK_STREAM);
    gate().engage();
  }

  Gate& gate() { return *network_->gate(); }

  static sockaddr_in address_of(const Endpoint& endpoint) {
    return {.sin_family = AF_INET, .sin_port = htons(endpoint.port), .sin_addr = {::inet_addr(endpoint.host.c_str())}};
  }
  Descriptor socket_of(const NodeName& node, int type) {
    Descriptor socket;
    const auto open = [&] { socket = Descriptor(::socket(AF_INET, type | SOCK_CLOEXEC, 0)); };
    if (GetParam() == NetworkKind::proxy) open();
    EXPECT_TRUE(socket || run_in_namespace(network_->name_space(node), open).ok());
    const timeval limit{.tv_sec = 30, .tv_usec = 0};
    ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    return socket;
  }
  Descriptor bound(const NodeName& node, const Endpoint& endpoint, int type) {
    Descriptor socket = socket_of(node, type);
    const int on = 1;
    ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    const sockaddr_in address = address_of(endpoint);
    EXPECT_EQ(::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    if (type == SOCK_STREAM) ::listen(socket.get(), SOMAXCONN);
    return socket;
  }
  // No socket if the connection was reset at once.
  Descriptor dial(const Endpoint& endpoint, int type = SOCK_STREAM) {
    Descriptor socket = socket_of("n1", type);
    const sockaddr_in address = address_of(endpoint);
    if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) socket.reset();
    return socket;
  }
  Descriptor dial() { return dial(network_->addresses("n2").peer_advertise); }
  Ends connection() { return {dial(), Descriptor(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC))}; }

  static void write(const Descriptor& socket, std::string_view text) {
    EXPECT_EQ(::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL), std::ssize(text));
  }
  static std::string read(const Descriptor& socket) {
    char text[256];
    const auto size = ::recv(socket.get(), text, sizeof text, 0);
    if (size < 0) return errno == EAGAIN ? "(silence)" : "(reset)";
    return size == 0 ? "(end)" : std::string(text, static_cast<std::size_t>(size));
  }
  static bool is_silent(const Descriptor& socket) {
    pollfd watched{socket.get(), POLLIN, 0};
    return ::poll(&watched, 1, 100) == 0;
  }
  bool has_arrival() {
    for (suite::GatedMessage& message : gate().take_arrivals({})) arrivals_.push_back(std::move(message));
    return !arrivals_.empty();
  }
  suite::GatedMessage next_arrival() {
    if (!test::eventually([this] { return has_arrival(); }, std::chrono::seconds(30))) {
      ADD_FAILURE() << "no message came to the gate";
      return {};
    }
    suite::GatedMessage message = arrivals_.front();
    arrivals_.pop_front();
    return message;
  }
  suite::GatedMessage submit(const Descriptor& socket, std::string_view text) {
    write(socket, text);
    return next_arrival();
  }
  void pass(const suite::GatedMessage& message) { gate().decide(message.id, true); }
  void lose(const suite::GatedMessage& message) { gate().decide(message.id, false); }

  test::Folder folder_;
  std::unique_ptr<Network> network_;
  Descriptor listener_;
  std::deque<suite::GatedMessage> arrivals_;
};

TEST(GateBacklog, OnlyConnectionsThatAreLateForSecondsOnEndAreAnOverload) {
  using std::chrono::milliseconds;
  const auto is_overload = [](int waited_ms, int every_ms) {
    Gate gate;
    for (int n = 0; n < 100; ++n) gate.note_accepted(milliseconds(waited_ms), Instant(milliseconds(n * every_ms)));
    return gate.was_overloaded();
  };
  EXPECT_TRUE(is_overload(500, 100));
  EXPECT_FALSE(is_overload(20, 100));
  EXPECT_FALSE(is_overload(500, 2000));
  EXPECT_FALSE(is_overload(60'000, 1)) << "as after Faultline was suspended";
}

TEST_P(GateTest, AMessageWaitsForItsFateAndTheNextOneBehindIt) {
  const Ends ends = connection();
  const auto first = submit(ends.n1, "vote?");
  EXPECT_EQ(std::tuple(first.from, first.to, first.size, first.is_reply), std::tuple("n1", "n2", 5U, false));
  write(ends.n1, "again");
  EXPECT_TRUE(is_silent(ends.n2));
  EXPECT_FALSE(has_arrival());
  pass(first);
  EXPECT_EQ(read(ends.n2), "vote?");
  EXPECT_EQ(next_arrival().connection, first.connection);

  const auto reply = submit(ends.n2, "yes");
  EXPECT_EQ(std::tuple(reply.from, reply.to, reply.is_reply), std::tuple("n2", "n1", true));
  pass(reply);
  EXPECT_EQ(read(ends.n1), "yes");
  EXPECT_FALSE(submit(ends.n2, "unasked").is_reply);

  gate().release();
  EXPECT_EQ(read(ends.n2), "again");
  write(ends.n1, "free");
  EXPECT_EQ(read(ends.n2), "free");
}

TEST_P(GateTest, ALostMessageResetsBothEnds) {
  const Ends ends = connection();
  lose(submit(ends.n1, "vote?"));
  EXPECT_EQ(read(ends.n1), "(reset)");
  EXPECT_EQ(read(ends.n2), "(reset)");
}

TEST_P(GateTest, AMessageSurvivesTheLossOfOneInTheOtherDirection) {
  const Ends ends = connection();
  const auto kept = submit(ends.n2, "yes");
  lose(submit(ends.n1, "append"));
  EXPECT_EQ(read(ends.n2), "(reset)");
  EXPECT_TRUE(is_silent(ends.n1));
  pass(kept);
  EXPECT_EQ(read(ends.n1), "yes");
  EXPECT_EQ(read(ends.n1), "(reset)");
}

TEST_P(GateTest, ARequestOutlivesTheResetOfItsSender) {
  const Ends ends = connection();
  const auto kept = submit(ends.n1, "append");
  gate().reset_sender(kept.id);
  EXPECT_EQ(read(ends.n1), "(reset)");
  EXPECT_TRUE(is_silent(ends.n2));
  EXPECT_TRUE(gate().take_undeliverable().empty());
  pass(kept);
  EXPECT_EQ(read(ends.n2), "append");
}

TEST_P(GateTest, AMessageWhoseReceiverHasClosedIsUndeliverable) {
  Ends ends = connection();
  const auto kept = submit(ends.n2, "yes");
  ends.n1.reset();
  EXPECT_TRUE(
      test::eventually([&] { return gate().take_undeliverable() == std::vector{kept.id}; }, std::chrono::seconds(30)));
}

TEST_P(GateTest, ARequestOutlivesItsSenderAndTheEndFollowsIt) {
  Ends ends = connection();
  const auto kept = submit(ends.n1, "vote?");
  ends.n1.reset();
  EXPECT_TRUE(is_silent(ends.n2));
  pass(kept);
  EXPECT_EQ(read(ends.n2), "vote?");
  EXPECT_EQ(read(ends.n2), "(end)");
}

TEST_P(GateTest, ARequestOutlivesRepliesThatFindItsSenderGone) {
  Ends ends = connection();
  const auto kept = submit(ends.n1, "append");
  ends.n1.reset();
  for (const char* reply : {"draws a reset", "cannot be written"}) {
    pass(submit(ends.n2, reply));
    EXPECT_TRUE(is_silent(ends.n2));
  }
  pass(kept);
  EXPECT_EQ(read(ends.n2), "append");
  EXPECT_EQ(read(ends.n2), "(reset)");
}

TEST_P(GateTest, AConnectionToANodeThatIsDownFails) {
  listener_.reset();
  EXPECT_EQ(read(dial()), "(reset)");
}

TEST_P(GateTest, AHandshakePassesWhileTheMessageBehindItWaits) {
  const Ends ends = connection();
  const std::string tunnel = "CONNECT /rpc HTTP/1.0\r\n\r\n";
  EXPECT_EQ(submit(ends.n1, tunnel + "vote?").size, 5U);
  EXPECT_EQ(read(ends.n2), tunnel);
}

TEST_P(GateTest, APartitionStillCutsAndHeals) {
  const Ends ends = connection();
  const Grudge cut{{"n2", {"n1"}}};
  ASSERT_TRUE(network_->apply(cut).ok());
  EXPECT_TRUE(network_->probe_cut(cut).ok());
  pass(submit(ends.n1, "append"));
  EXPECT_TRUE(is_silent(ends.n2));
  ASSERT_TRUE(network_->apply({}).ok());
  EXPECT_EQ(read(ends.n2), "append");
  EXPECT_EQ(gate().release().passed, 1) << "a probe is no message";
  EXPECT_TRUE(network_->probe(test::patience).ok());
}

TEST_P(GateTest, TheConnectionsOfALinkAreBoundedAndLeaveNoDescriptor) {
  const std::size_t before = test::open_descriptors();
  std::vector<Ends> all(256);
  for (Ends& ends : all) {
    ends = connection();
    write(ends.n1, "append");
  }
  ASSERT_TRUE(test::eventually([&] { return has_arrival() && arrivals_.size() == all.size(); }));
  EXPECT_EQ(read(dial()), "(reset)");
  for (std::size_t i = 0; i < all.size(); ++i) lose(next_arrival());
  EXPECT_TRUE(test::eventually([&] { return test::open_descriptors() == before + 2 * all.size(); }));
  EXPECT_EQ(submit(connection().n1, "again").size, 5U);
}

TEST_P(GateTest, ASystemThatNeverClosesAConnectionLosesTheOldestIdleOne) {
  const Ends first = connection();
  const auto kept = submit(first.n1, "vote?");
  std::vector<Ends> leaked(256);
  for (Ends& ends : leaked) ends = connection();
  EXPECT_EQ(read(leaked.front().n1), "(reset)");
  pass(submit(leaked.back().n1, "append"));
  EXPECT_EQ(read(leaked.back().n2), "append");
  pass(kept);
  EXPECT_EQ(read(first.n2), "vote?");
}

INSTANTIATE_TEST_SUITE_P(Networks, GateTest, testing::Values(NetworkKind::namespaces, NetworkKind::proxy),
                         [](const auto& kind) { return kind.param == NetworkKind::proxy ? "proxy" : "namespaces"; });

class TransparentGateTest : public GateTest {};

TEST_P(TransparentGateTest, AnyPortPassesItAndTheReceiverSeesTheSendersAddress) {
  const Endpoint other{network_->addresses("n2").peer_listen.host, 7001};
  const Descriptor listener = bound("n2", other, SOCK_STREAM);
  pass(submit(dial(other), "snapshot"));
  sockaddr_in sender{};
  socklen_t size = sizeof sender;
  const Descriptor accepted(::accept4(listener.get(), reinterpret_cast<sockaddr*>(&sender), &size, SOCK_CLOEXEC));
  EXPECT_EQ(read(accepted), "snapshot");
  EXPECT_EQ(sender.sin_addr.s_addr, address_of(network_->addresses("n1").peer_listen).sin_addr.s_addr);
}

TEST_P(TransparentGateTest, EachDatagramHasItsOwnFate) {
  if (const auto works = packet_faults_work(); !works) GTEST_SKIP() << works.error().message;
  const Endpoint port = network_->addresses("n2").peer_listen;
  const Descriptor receiver = bound("n2", port, SOCK_DGRAM);
  const auto kept = submit(dial(port, SOCK_DGRAM), "first");
  EXPECT_EQ(std::tuple(kept.from, kept.to, kept.connection, kept.size), std::tuple("n1", "n2", 0U, 5U));
  const auto fragmented = submit(dial(port, SOCK_DGRAM), std::string(20000, 'x'));
  EXPECT_EQ(fragmented.size, 20000U);
  lose(fragmented);
  pass(submit(dial(port, SOCK_DGRAM), "third"));
  EXPECT_EQ(read(receiver), "third");
  pass(kept);
  EXPECT_EQ(read(receiver), "first");
  EXPECT_TRUE(is_silent(receiver));
}

INSTANTIATE_TEST_SUITE_P(Networks, TransparentGateTest, testing::Values(NetworkKind::namespaces),
                         [](const auto&) { return "namespaces"; });

TEST(Gate, EachFateIsStoredForThePage) {
  const test::Folder folder;
  Gate gate;
  gate.log_to(folder.path());
  gate.engage();
  for (const char* to : {"n2", "n3"}) gate.submit({.from = "n1", .to = to, .size = 7}, [](bool) {});
  gate.decide(1, false);
  std::this_thread::sleep_for(2 * Gate::time_to_decide);
  gate.release();
  const std::string stored = test::read_file(folder / "messages.jsonl");
  for (const char* part : {R"("to":"n2","fate":"lost")", R"("to":"n3","fate":"kept")", "7 bytes"})
    EXPECT_NE(stored.find(part), std::string::npos) << stored;
}

TEST(Gate, AMessageBeyondTheBoundIsLostAtOnce) {
  Gate gate;
  gate.engage();
  std::vector<bool> fates;
  for (std::size_t i = 0; i <= Gate::most_waiting; ++i) gate.submit({}, [&](bool passes) { fates.push_back(passes); });
  EXPECT_EQ(fates, std::vector{false});
  EXPECT_EQ(gate.release().lost, 1);
  EXPECT_EQ(fates.size(), Gate::most_waiting + 1);
}

}  // namespace
}  // namespace faultline::live
