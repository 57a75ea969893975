#include "adapters/features/suite/playing/congestion.hpp"

#include <gtest/gtest.h>

namespace faultline::runner {
namespace {

// The node answers with these delays, and then no more.
bool is_congested_after(const std::vector<int>& delays_ms) {
  Congestion congestion;
  NodeView view{.name = "n1", .is_up = true, .status = NodeStatus()};
  Instant now;
  for (const int delay : delays_ms) {
    view.sampled = now + std::chrono::milliseconds(125);
    now = view.sampled + std::chrono::milliseconds(delay);
    congestion.see(view, now);
  }
  for (int second = 1; second < 30; ++second) congestion.see(view, now + std::chrono::seconds(second));
  return congestion.has_congested_node();
}

TEST(Congestion, OnlyANodeThatKeepsAnsweringFarLaterThanItDidIsCongested) {
  EXPECT_TRUE(is_congested_after({5, 250, 400, 900}));
  EXPECT_FALSE(is_congested_after({5, 5, 5})) << "it hangs";
  EXPECT_FALSE(is_congested_after({300, 400, 500, 400})) << "its probe is a slow command";
  EXPECT_FALSE(is_congested_after({5, 250, 400, 900, 5})) << "it has recovered";
}

}  // namespace
}  // namespace faultline::runner
