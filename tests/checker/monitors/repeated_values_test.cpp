// The searches for queues and stacks whose values repeat, against trying all orders and against the general search.
#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>

#include <gtest/gtest.h>

#include "checker/search/containers/container_search.hpp"
#include "containers.hpp"

namespace faultline::containers {
namespace {

const std::array searched_kinds{
    Kind{.model = "fifo-queue", .insert = "enqueue", .remove = "dequeue", .monitor = search_queue, .names_core = false},
    Kind{.model = "stack", .insert = "push", .remove = "pop", .monitor = search_stack, .names_core = false}};

// Its elements are reduced to their remainders, which keeps a legal order legal.
History with_few_values(const History& history, std::int64_t values) {
  History reduced;
  for (EventIndex i = 0; i < history.size(); ++i) {
    Event event = history.event(i);
    if (event.value.is_integer()) event.value = event.value.as_integer() % values;
    EXPECT_TRUE(reduced.append(std::move(event)));
  }
  return reduced;
}

TEST(RepeatedValues, AgreeWithTryingAllOrders) {
  for (const Kind& kind : searched_kinds) {
    Tally tally;
    for (std::uint64_t seed = 0; seed < histories(20'000); ++seed) {
      Rng rng = Rng(seed).fork(kind.model);
      expect_truth(kind, repeating_items(kind, rng, 9, seed % 2 == 0 ? 0 : 0.2), tally);
      if (HasFatalFailure()) FAIL() << kind.model << ", seed " << seed;
    }
    EXPECT_GT(tally.valid * 5, tally.invalid);
    EXPECT_GT(tally.invalid * 5, tally.valid);
    EXPECT_EQ(tally.declined, 0U);
  }
}

TEST(RepeatedValues, AgreeWithTheGeneralSearchOnLongerHistories) {
  for (const Kind& kind : searched_kinds) {
    std::map<VerdictKind, int> verdicts;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
      const Recipe recipe{.operations = 50,
                          .clients = 3,
                          .depth = 3,
                          .info = 0.02,
                          .open_removals = 0.02,
                          .seed = seed,
                          .flaw = seed % 2 == 0 ? Flaw::none : Flaw::order};
      const History history = with_few_values(by_construction(kind, recipe), 3);
      const auto general = check(history, kind.model, {.engine = "generic", .explain = false});
      EXPECT_EQ(kind.monitor(items_of(kind, history), {}).value().kind, general.value().kind) << "seed " << seed;
      ++verdicts[general.value().kind];
    }
    EXPECT_GT(verdicts[VerdictKind::invalid], 10) << kind.model;
    EXPECT_GE(verdicts[VerdictKind::valid], 30) << kind.model;
  }
}

TEST(RepeatedValues, LongHistoriesOfFewClientsTakeFewStepsAndAreVerified) {
  for (const Kind& kind : searched_kinds) {
    for (const Flaw flaw : {Flaw::none, Flaw::full}) {
      const History history =
          with_few_values(by_construction(kind, {.operations = 2'000, .clients = 4, .info = 0, .flaw = flaw}), 5);
      const CheckOptions options{.certify = true, .explain = false};
      const Verdict verdict = check(history, kind.model, options).value();
      EXPECT_EQ(verdict.kind, flaw == Flaw::none ? VerdictKind::valid : VerdictKind::invalid) << kind.model;
      EXPECT_LT(verdict.cost.configurations, 100'000U) << kind.model;
      if (flaw != Flaw::none) continue;
      EXPECT_EQ(verify(history, verdict, options).value().outcome, Verification::Outcome::confirmed);
    }
  }
}

TEST(RepeatedValues, TheSearchKeepsToItsLimits) {
  for (const Kind& kind : searched_kinds) {
    const History history = with_few_values(by_construction(kind, {.operations = 2'000, .clients = 4, .info = 0}), 5);
    const Items items = items_of(kind, history);
    EXPECT_EQ(kind.monitor(items, {.stop = [] { return true; }}).value().kind, VerdictKind::unknown);
    EXPECT_FALSE(kind.monitor(items, {.stop = {}, .memory_limit = 10'000}));
  }
}

}  // namespace
}  // namespace faultline::containers
