// A new member counts as joining until it is first seen ready. Until then it may exit.
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <future>

#include "support.hpp"

namespace faultline::live::test {
namespace {

class Joining : public testing::Test {
 protected:
  void SetUp() override {
    LocalClusterOptions options = gossip_options(folder_ / "run", NetworkKind::proxy);
    const auto agree = [](auto&&...) { return Result<void>(); };
    options.spares = {"n4"};
    options.membership = {.remove = agree, .add = agree, .promote = agree};
    options.ready = [this, ready = options.ready](const NodePlace& node, Duration limit) {
      return node.joins && !has_caught_up_ ? Error::environment("it is behind") : ready(node, limit);
    };
    options.node_spec = [this, spec = options.node_spec](const NodePlace& self, std::span<const NodePlace> all) {
      return self.joins && gives_up_ ? NodeSpec{.command = {"false"}} : spec(self, all);
    };
    cluster_.emplace(std::move(options));
    cluster_->supervise(patience);
    ASSERT_TRUE(cluster_->set_up().ok());
  }

  Result<Value> grow() {
    return cluster_->apply({.kind = "membership", .parameters = Value::map({{"change", "grow"}})});
  }

  [[nodiscard]] std::vector<NodeName> running_joiners() const {
    std::vector<NodeName> names;
    for (const NodeView& view : cluster_->view_nodes({})) {
      if (view.is_up && view.is_joining) names.push_back(view.name);
    }
    return names;
  }

  const Folder folder_;
  std::atomic<bool> has_caught_up_ = false, gives_up_ = false;
  std::optional<LocalCluster> cluster_;
};

TEST_F(Joining, TheViewOfANewMemberSaysSoUntilItIsReady) {
  auto grown = std::async(std::launch::async, [this] { return grow(); });
  EXPECT_TRUE(eventually([this] { return running_joiners() == std::vector<NodeName>{"n4"}; }));
  has_caught_up_ = true;
  EXPECT_TRUE(grown.get().ok());
  EXPECT_TRUE(eventually([this] { return running_joiners().empty(); }));
}

TEST_F(Joining, AnExitBeforeANewMemberWasReadyIsNoFinding) {
  gives_up_ = true;
  (void)grow().ok();
  cluster_->observe_now();
  const std::vector<SystemEvent> events = cluster_->take_events({});
  const auto exit = std::ranges::find(events, SystemEvent::Kind::exited, &SystemEvent::kind);
  ASSERT_NE(exit, events.end());
  EXPECT_EQ(exit->nodes, std::vector<NodeName>{"n4"});
  EXPECT_FALSE(exit->is_finding());
}

}  // namespace
}  // namespace faultline::live::test
