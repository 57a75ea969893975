// Two faults on one node. `tests/run --all` also runs these under ThreadSanitizer.
#include <faultline/formats.hpp>

#include <future>

#include "support.hpp"

namespace faultline::live {
namespace {

Fault fault_on_n1(const std::string& name) {
  const std::map<std::string, std::pair<const char*, const char*>> faults{
      {"kill", {"kill", "{}"}},
      {"power", {"kill", R"({"disk":"lose_unsynced"})"}},
      {"fence", {"action", R"({"name":"fence"})"}},
      {"wipe", {"wipe", "{}"}},
      {"pause", {"pause", "{}"}},
      {"restart", {"restart", R"({"down":"50ms","grace":"200ms"})"}},
      {"removal", {"membership", R"({"change":"shrink"})"}},
      {"io_error", {"io_error", R"({"call":"write"})"}},
      {"bit_flip", {"bit_flip", "{}"}}};
  const auto& [kind, parameters] = faults.at(name);
  return {.kind = kind, .nodes = {name == "fence" ? "n2" : "n1"}, .parameters = parse_json(parameters).value()};
}

class FaultPairs : public testing::TestWithParam<const char*> {
 public:
  static constexpr std::array names{"kill",    "power",   "fence",    "wipe",    "pause",
                                    "restart", "removal", "io_error", "bit_flip"};

 protected:
  void SetUp() override {
    LocalClusterOptions options = test::gossip_options(folder_ / "run", NetworkKind::proxy);
    const auto agree = [](auto&&...) { return Result<void>(); };
    options.membership = {.remove = agree, .add = agree, .promote = agree};
    options.actions["fence"] = [agree](const NodePlace&, Duration) -> Result<PreparedAction> {
      return PreparedAction{.details = Value::map({}), .send = agree, .stops = "n1"};
    };
    options.disks.supervised = true;
    options.ready = [this, ready = options.ready](const NodePlace& node, Duration limit) {
      return is_cut_off_ ? Error::environment("it has no leader") : ready(node, limit);
    };
    options.before_start = [this](const NodePlace&, bool, const RunOnNode& run) -> Result<void> {
      const char* script = R"(echo data >file; while [ -e "$0" ]; do touch "$0.reached"; sleep 0.01; done)";
      const auto output = run({.command = {"sh", "-c", script, folder_ / "gate"}});
      return output ? Result<void>() : output.error();
    };
    cluster_.emplace(std::move(options));
    FL_SKIP_UNLESS(cluster_->supports(fault_on_n1("power")));
    cluster_->supervise(test::patience);
    ASSERT_TRUE(cluster_->set_up().ok());
  }

  // Only a node that is down cannot be paused.
  [[nodiscard]] bool n1_is_down() { return !cluster_->apply(fault_on_n1("pause")).ok(); }

  void expect_to_heal() {
    const auto healed = cluster_->heal_all();
    ASSERT_TRUE(healed.ok()) << healed.error().to_string();
    EXPECT_EQ(healed.value().get("running"), Value::list({"n1", "n2", "n3"}));
    for (const SystemEvent& event : cluster_->take_events({})) EXPECT_FALSE(event.is_finding()) << event.what;
  }

  const test::Folder folder_;
  std::atomic<bool> is_cut_off_ = false;
  std::optional<LocalCluster> cluster_;
};

TEST_P(FaultPairs, TheClusterHealsAfterTwoFaultsRacedOnOneNode) {
  const auto perform = [this](const Fault& fault) {
    (void)cluster_->apply(fault).ok();  // the node may be unable to take it
    const auto healed = cluster_->heal(fault);
    EXPECT_TRUE(healed.ok()) << fault.kind << ": " << healed.error().to_string();
  };
  for (const char* other : names) {
    SCOPED_TRACE(other);
    std::jthread first(perform, fault_on_n1(GetParam()));
    perform(fault_on_n1(other));
    first.join();
    expect_to_heal();
  }
}

TEST_P(FaultPairs, TheEndOfAFaultStartsNoNodeThatAnotherKeepsDown) {
  const Fault first = fault_on_n1(GetParam());
  for (const char* holder : {"power", "fence"}) {
    SCOPED_TRACE(holder);
    auto applied = std::async(std::launch::async, [&] { return cluster_->apply(first); });
    if (first.kind != "restart") applied.wait();  // that does all its work while it is applied
    ASSERT_TRUE(cluster_->apply(fault_on_n1(holder)).ok());
    applied.wait();
    EXPECT_TRUE(cluster_->heal(first).ok());
    EXPECT_TRUE(n1_is_down());
    expect_to_heal();
  }
}

INSTANTIATE_TEST_SUITE_P(Each, FaultPairs, testing::ValuesIn(FaultPairs::names),
                         [](const auto& one) { return std::string(one.param); });

TEST_F(FaultPairs, ACommandBeforeAStartHoldsUpNoOtherFault) {
  ASSERT_TRUE(cluster_->apply(fault_on_n1("kill")).ok());
  std::ofstream(folder_ / "gate").put('\n');
  auto restart = std::async(std::launch::async, [&] { return cluster_->heal(fault_on_n1("kill")); });
  EXPECT_TRUE(test::eventually([&] { return std::filesystem::exists(folder_ / "gate.reached"); }));
  EXPECT_TRUE(cluster_->apply({.kind = "pause", .nodes = {"n2"}}).ok());
  std::filesystem::remove(folder_ / "gate");
  EXPECT_TRUE(restart.get().ok());
  expect_to_heal();
}

TEST_F(FaultPairs, ARollingRestartEndsAtANodeThatAPartitionKeepsFromBeingReady) {
  ASSERT_TRUE(cluster_->apply({.kind = "partition", .grudge = {{"n1", {"n2", "n3"}}}}).ok());
  is_cut_off_ = true;
  const auto round = cluster_->apply({.kind = "restart", .nodes = {"n1", "n2"}});
  is_cut_off_ = false;
  ASSERT_TRUE(round.ok()) << round.error().to_string();
  EXPECT_FALSE(round.value().get("restarted").get("n1").is_null());
  EXPECT_FALSE(round.value().get("skipped").get("n2").is_null());
  expect_to_heal();
}

}  // namespace
}  // namespace faultline::live
