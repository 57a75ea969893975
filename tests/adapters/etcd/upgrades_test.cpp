// Which upgrades an etcd cluster is asked for.
#include <gtest/gtest.h>

#include "adapters/etcd/upgrades.hpp"

namespace faultline::etcd {
namespace {

// Takes every fault, and remembers them.
struct Willing final : FaultPort {
  std::vector<NodeName> nodes() const override { return {"n1"}; }
  std::vector<NodeName> primaries() override { return {}; }
  Result<void> supports(const Fault&) const override { return {}; }
  Result<Value> apply(const Fault& fault) override {
    applied.push_back(fault);
    return Value();
  }
  Result<Value> heal(const Fault&) override { return Value(); }
  Result<Value> heal_all() override { return Value(); }
  std::vector<Fault> applied;
};

Fault upgrade_to(std::int64_t version) {
  return {.kind = "upgrade", .nodes = {"n1"}, .parameters = Value::map({{"to", version}})};
}

TEST(Upgrades, ReadTheVersionThatAProgramNames) {
  EXPECT_EQ(minor_in("etcd Version: 3.5.16\nGit SHA: x\n"), (Minor{3, 5}));
  EXPECT_EQ(minor_in("etcd: unknown flag"), Minor());
}

TEST(Upgrades, NeverLeadBackToAnOlderMinorVersion) {
  Willing cluster;
  const auto faults = without_ways_back(cluster, {{3, 4}, {3, 5}, {3, 5}});
  EXPECT_TRUE(faults->apply(upgrade_to(1)).ok());
  EXPECT_TRUE(faults->apply(upgrade_to(3)).ok());
  EXPECT_TRUE(faults->apply(upgrade_to(2)).ok());
  const auto back = faults->apply(upgrade_to(1));
  ASSERT_FALSE(back.ok());
  EXPECT_EQ(back.error().message, "fault 'upgrade': etcd cannot be downgraded from 3.5 to 3.4");
  EXPECT_TRUE(faults->apply({.kind = "kill", .nodes = {"n1"}}).ok());
  EXPECT_EQ(cluster.applied.size(), 4U);
}

TEST(Upgrades, AnOlderVersionThanTheFirstIsRefusedBeforehand) {
  Willing cluster;
  const auto faults = without_ways_back(cluster, {{3, 5}, {3, 4}, {3, 5}});
  EXPECT_TRUE(faults->supports(upgrade_to(1)).ok());
  EXPECT_FALSE(without_ways_back(cluster, {{3, 5}, {3, 4}})->supports(upgrade_to(1)).ok()) << "it can go nowhere";
  EXPECT_FALSE(faults->supports(upgrade_to(2)).ok());
}

}  // namespace
}  // namespace faultline::etcd
