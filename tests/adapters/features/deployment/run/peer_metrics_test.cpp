// A member's active peers, as its metrics have them.
#include "adapters/features/deployment/etcd/peer_metrics.hpp"

#include <gtest/gtest.h>

namespace faultline::etcd {
namespace {

TEST(PeerMetrics, OnlyTheMembersOwnSamplesCount) {
  constexpr std::string_view metrics = R"(# TYPE etcd_network_active_peers gauge
etcd_network_active_peers{Local="a1",Remote="b2"} 1
etcd_network_active_peers{Local="a1",Remote="c3"} 0
etcd_network_active_peers{Local="b2",Remote="a1"} 0
etcd_network_disconnected_peers_total{Local="a1",Remote="c3"} 1
)";
  EXPECT_EQ(active_peers_in(metrics, "a1"), std::set<std::string>{"b2"});
  EXPECT_EQ(active_peers_in(metrics, "b2"), std::set<std::string>());
  EXPECT_FALSE(active_peers_in(metrics, "c3"));
}

TEST(PeerMetrics, OtherOrTruncatedMetricsSayNothing) {
  for (const char* metrics : {"", "raftd_is_leader 1\n", R"(etcd_network_active_peers{Local="a1",Rem)"})
    EXPECT_FALSE(active_peers_in(metrics, "a1")) << metrics;
}

}  // namespace
}  // namespace faultline::etcd
