// A long register is explained from an excerpt, as it would be from all its operations.
#include <gtest/gtest.h>

#include <faultline/certificate.hpp>

#include "checker/explain/explain.hpp"
#include "checker/prepare.hpp"
#include "tests/support/synthetic.hpp"

namespace faultline::long_key {
namespace {

using synthetic::Bad;
using synthetic::Mix;
using synthetic::Values;

struct Explained {
  Anomaly from_excerpt, from_all;
  std::size_t items_made = 0;
};

Explained explained(const History& history, const CheckOptions& options) {
  const AnyModel model = make_model("cas-register").value();
  const ModelView view = view_of(model, "cas-register", {});
  const Engine engine = [](const Items& some, const Budget& budget) { return search_register(some, {}, budget); };
  const Items items = prepare(history, rules_of(model), options).value().keys.at(0).items;
  Explained result;
  const LongRegister key{.problem = compile(items, {}),
                         .item =
                             [&](OperationIndex o) {
                               ++result.items_made;
                               return *std::ranges::lower_bound(items, o, {}, &Item::operation);
                             },
                         .all_items =
                             [&] {
                               result.items_made += items.size();
                               return items;
                             }};
  const SearchResult found = search_register(key.problem, {});
  const KeyExcerpt excerpt = excerpt_of(history, view, key, found.died_at, engine, {}).value();
  result.from_excerpt = explain(history, view, excerpt, engine, {}).value();
  result.from_all = explain(history, view, items, found, engine, {});
  return result;
}

void expect_confirmed(const History& history, const CheckOptions& options, const Anomaly& anomaly) {
  const Certificate claim =
      make_certificate(history, "cas-register", options, VerdictKind::invalid, {proof_of(anomaly)});
  const Verification verified = verify(history, claim).value();
  EXPECT_EQ(verified.outcome, Verification::Outcome::confirmed) << verified.reason;
}

TEST(LongKey, GetsTheSameFindingFromAFewOfItsOperations) {
  const std::vector<std::pair<synthetic::Options, FailedCas>> shapes{
      {{.clients = 4, .mix = Mix::rw, .values = Values::unique, .bad = Bad::stale}, FailedCas::drop},
      {{.clients = 4, .values = Values::unique, .info = 0.01, .bad = Bad::stale}, FailedCas::drop},
      {{.clients = 4, .values = Values::unique, .bad = Bad::phantom}, FailedCas::observe},
      {{.clients = 3, .few = 3, .bad = Bad::stale}, FailedCas::observe},
      {{.clients = 3, .few = 3, .info = 0.002, .bad = Bad::phantom}, FailedCas::drop}};
  for (auto [shape, failed_cas] : shapes) {
    shape.operations = 8'000;
    const History history = synthetic::history(shape);
    const Explained both = explained(history, {.failed_cas = failed_cas});
    EXPECT_EQ(both.from_excerpt.sentence, both.from_all.sentence);
    EXPECT_EQ(both.from_excerpt.core, both.from_all.core);
    EXPECT_LT(both.items_made, shape.operations / 4);
    expect_confirmed(history, {.failed_cas = failed_cas}, both.from_excerpt);
  }
}

// The value was written many times, so that only a core with a start can show that it was gone.
TEST(LongKey, AnOldValueAmongRepeatedOnesIsAStaleRead) {
  History history;
  for (std::int64_t i = 0; i < 4'000; ++i) {
    history.ok(history.invoke(0, "write", i % 3));
    history.ok(history.invoke(1, "read"), i == 3'900 ? (i + 2) % 3 : i % 3);
  }
  const Explained both = explained(history, {});
  EXPECT_EQ(both.from_excerpt.name, "stale-read");
  EXPECT_EQ(both.from_excerpt.sentence, both.from_all.sentence);
  expect_confirmed(history, {}, both.from_excerpt);
}

TEST(LongKey, AWriteLongAfterItsReadIsFound) {
  History history;
  for (std::int64_t i = 0; i < 4'000; ++i) {
    history.ok(history.invoke(0, "write", i));
    history.ok(history.invoke(1, "read"), i == 1'500 ? 3'900 : i);
  }
  const Explained both = explained(history, {});
  EXPECT_EQ(both.from_excerpt.name, "future-read");
  EXPECT_EQ(both.from_excerpt.sentence, both.from_all.sentence);
  expect_confirmed(history, {}, both.from_excerpt);
}

TEST(LongKey, AHintAboutAllOperationsIsTestedOnAll) {
  for (const bool has_second_violation : {false, true}) {
    History history;
    for (std::int64_t i = 0; i < 11'000; ++i) {
      const OperationIndex write = history.invoke(0, "write", i);
      if (i == 5'000) {
        history.fail(write, "timeout");
      } else {
        history.ok(write);
      }
      history.ok(history.invoke(1, "read"), has_second_violation && i == 10'000 ? -1 : i);
    }
    const std::string reason = check(history, "register").value().reason;
    EXPECT_EQ(reason.ends_with("as info, and the history passes."), !has_second_violation) << reason;
  }
}

}  // namespace
}  // namespace faultline::long_key
