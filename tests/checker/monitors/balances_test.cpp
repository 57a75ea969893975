// Counters that change by different amounts, with many clients and operations that never return.
#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>

#include <gtest/gtest.h>

#include <sstream>

#include "tests/bench/closed_loop.hpp"

namespace faultline {
namespace {

struct Balance {
  std::int64_t least = 0;
  double reads = 0;
  std::int64_t sum = 0;

  Event ask(Rng& rng) const {
    return rng.chance(reads) ? Event{.f = "read"} : Event{.f = "add", .value = rng.between(least, 5)};
  }
  Value take_effect(const Event& event) {
    if (event.f == "read") return sum;
    sum += event.value.as_integer();
    return {};
  }
};

TEST(CounterMonitor, FindsAnOrderThatReplaysAmongThirtyClients) {
  for (const Balance& balance : {Balance{-5, 0.01}, Balance{-5, 0.2}, Balance{1, 0.01}, Balance{1, 0.2}}) {
    SCOPED_TRACE(testing::Message() << "from " << balance.least << ", reads " << balance.reads);
    std::ostringstream text;
    bench::ClosedLoop(balance, 5000, 30, 1, 0.02).write(text);
    const History history = read_history(text.str()).value().history;
    CheckOptions options;
    options.certify = true;
    options.memory_limit = 64 << 20;  // which ends the general search, should it come to that
    const Verdict verdict = check(history, "counter", options).value();
    ASSERT_EQ(verdict.kind, VerdictKind::valid);
    EXPECT_EQ(verdict.engine, "counter");
    EXPECT_EQ(verify(history, verdict, options, {}).value().outcome, Verification::Outcome::confirmed);
  }
}

TEST(CounterMonitor, FindsAnOrderAmongFiftyClientsWhoseReadsPinMostSums) {
  std::ostringstream text;
  bench::ClosedLoop(Balance{1, 0.5}, 5000, 50, 1, 0).write(text);
  const History history = read_history(text.str()).value().history;
  const CheckOptions options{.memory_limit = 64 << 20, .certify = true};
  const Verdict verdict = check(history, "counter", options).value();
  ASSERT_EQ(verdict.kind, VerdictKind::valid);
  EXPECT_EQ(verdict.engine, "counter");
  EXPECT_EQ(verify(history, verdict, options, {}).value().outcome, Verification::Outcome::confirmed);
}

}  // namespace
}  // namespace faultline
