// The monitor of priority queues against trying all orders, and on long histories whose verdict is built in.
#include <gtest/gtest.h>

#include <algorithm>

#include "checker/monitors/monitor.hpp"
#include "containers.hpp"

namespace faultline::containers {
namespace {

Call offer(Value value) { return {.f = "enqueue", .input = std::move(value), .output = {}, .result_known = true}; }
Call take_first(Value result) {
  return {.f = "dequeue", .input = {}, .output = std::move(result), .result_known = true};
}

Item heap_item(EventIndex invoked, EventIndex completed, Call call) {
  if (completed == none) call.result_known = false;
  return {.operation = invoked, .invoked = invoked, .completed = completed, .call = std::move(call)};
}

VerdictKind heap_verdict(const Items& items) {
  const auto found = monitor_priority_queue(items, {});
  return found ? found->kind : VerdictKind::unknown;
}

TEST(PriorityQueueMonitor, AgreesWithTryingAllOrdersOfEverySmallHistory) {
  Tally tally;
  for (const bool open : {false, true}) {
    for_each_small(priority_queue, open ? 3 : 4, open, [&](const Items& items) {
      if (!testing::Test::HasFatalFailure()) expect_truth(priority_queue, items, tally);
    });
  }
  EXPECT_GT(tally.valid, 5'000U);
  EXPECT_GT(tally.invalid, 5'000U);
}

TEST(PriorityQueueMonitor, AgreesWithTryingAllOrdersOfRandomHistories) {
  Tally tally;
  for (std::uint64_t seed = 0; seed < histories(20'000); ++seed) {
    Rng rng = Rng(seed).fork("priority-queue");
    const double open_dequeues = rng.chance(0.5) ? 0.15 : 0;
    expect_truth(priority_queue, random_items(priority_queue, rng, 0.1, open_dequeues), tally);
    if (HasFatalFailure()) FAIL() << "seed " << seed;
  }
  EXPECT_GT(tally.valid * 4, tally.invalid);
  EXPECT_GT(tally.invalid * 4, tally.valid);
  EXPECT_LT(tally.declined * 10, tally.valid);
}

TEST(PriorityQueueMonitor, TheGreatestThatIsSurelyInsideGoesFirst) {
  const Items touching{heap_item(0, 1, offer(1)), heap_item(2, 4, offer(2)), heap_item(3, 5, take_first(1)),
                       heap_item(6, 7, take_first(2))};
  const Items apart{heap_item(0, 1, offer(1)), heap_item(2, 3, offer(2)), heap_item(4, 5, take_first(1)),
                    heap_item(6, 7, take_first(2))};
  EXPECT_EQ(heap_verdict(touching), VerdictKind::valid);
  EXPECT_EQ(heap_verdict(apart), VerdictKind::invalid);
}

TEST(PriorityQueueMonitor, WhoIsHeldUpHoldsUpOthers) {
  // 3 is inside until 5 begins to be dequeued at 9, so 2, whose dequeue ends at 8, comes too early; were 5 gone by 7, all could go.
  const auto history = [](EventIndex begin, EventIndex two, EventIndex end) {
    Items items{heap_item(0, 1, offer(5)),           heap_item(2, 3, offer(3)),
                heap_item(4, 5, offer(2)),           heap_item(6, 11, take_first(3)),
                heap_item(begin, 10, take_first(5)), heap_item(two, end, take_first(2))};
    std::sort(items.begin(), items.end(), [](const Item& a, const Item& b) { return a.invoked < b.invoked; });
    return items;
  };
  EXPECT_EQ(heap_verdict(history(9, 7, 8)), VerdictKind::invalid);
  EXPECT_EQ(heap_verdict(history(7, 8, 9)), VerdictKind::valid);
}

TEST(PriorityQueueMonitor, PrioritiesOfMixedKindsAreComparedBySize) {
  const Items items{heap_item(0, 1, offer(2)), heap_item(2, 3, offer(1.5)), heap_item(4, 5, take_first(2)),
                    heap_item(6, 7, take_first(1.5))};
  EXPECT_EQ(heap_verdict(items), VerdictKind::valid);
}

TEST(PriorityQueueMonitor, LeavesRepeatedValuesToOthers) {
  EXPECT_FALSE(monitor_priority_queue({heap_item(0, 1, offer(1)), heap_item(2, 3, offer(1))}, {}).has_value());
}

TEST(PriorityQueueMonitor, KeepsToItsTime) {
  const History history = by_construction(priority_queue, {.operations = 20'000});
  const Items items = items_of(priority_queue, history);
  const auto found = monitor_priority_queue(items, {.stop = [] { return true; }});
  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found->kind, VerdictKind::unknown);
  EXPECT_EQ(found->reason, "time limit");
}

TEST(PriorityQueueMonitor, FindsWhatTheGeneralSearchFinds) { expect_what_the_search_finds(priority_queue); }

TEST(PriorityQueueMonitor, LongHistoriesAreValidByConstruction) { expect_long_ones_valid(priority_queue); }

TEST(PriorityQueueMonitor, GuessesWhatOpenRemovalsTook) { expect_open_removals_guessed(priority_queue); }

TEST(PriorityQueueMonitor, DecidesLongHistoriesInWhichTwoOfAHundredNeverReturned) {
  expect_many_open_ones_decided(priority_queue);
}

TEST(PriorityQueueMonitor, PlantedViolationsAreFoundAndProved) { expect_planted_flaws_proved(priority_queue); }

}  // namespace
}  // namespace faultline::containers
