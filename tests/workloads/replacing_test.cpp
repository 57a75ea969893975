// Clients that hang are replaced, and operations may come in bursts.
#include <gtest/gtest.h>

#include "scripted_world.hpp"
#include "tests/support/generators.hpp"

namespace faultline {
namespace {

// One worker; what it invokes before `until` is answered only then.
RunResult run_against_a_pause(Duration replace_after, Instant until, const char* f = "write") {
  ScriptedWorld world(
      [until](const Event& event, Rng&) { return Reply{.latency = std::max<Duration>(until - event.time, 10ms)}; });
  return run({.main = repeat(Invocation{f, 1, {}})}, world,
             {.concurrency = 1, .time_limit = 6s, .replace_after = replace_after});
}

TEST(Replacing, AWorkerThatHangsContinuesAsNewProcessesUpToTheLimit) {
  const RunResult result = run_against_a_pause(1s, Instant(10s));
  ASSERT_FALSE(result.failure);
  EXPECT_EQ(result.outstanding, 0U);
  // All four keep their true outcome, although it came after the main phase.
  EXPECT_EQ(transcript(result.history),
            "0 0 invoke write 1\n1000 1 invoke write 1\n2000 2 invoke write 1\n3000 3 invoke write 1\n"
            "10000 0 ok write\n10000 1 ok write\n10000 2 ok write\n10000 3 ok write\n");
}

TEST(Replacing, ALateAnswerDoesNotFreeTheWorkerOfItsSuccessor) {
  const RunResult result = run_against_a_pause(1s, Instant(1500ms));
  ASSERT_FALSE(result.failure);
  std::size_t in_flight = 0;
  for (EventIndex i = 0; i < result.history.size(); ++i) {
    result.history.type(i) == EventType::invoke ? ++in_flight : --in_flight;
    ASSERT_LE(in_flight, result.history.time(i) <= Instant(1500ms) ? 2U : 1U);
  }
}

TEST(Replacing, NeverHappensUnaskedNorToAWatch) {
  EXPECT_EQ(run_against_a_pause({}, Instant(10s)).history.operation_count(), 1U);
  EXPECT_EQ(run_against_a_pause(1s, Instant(10s), "watch").history.operation_count(), 1U);
}

TEST(Bursts, AThirdOfTheTimeIsSilent) {
  const History history = run_ok(in_bursts(Rng(1), 200ms, repeat(Invocation{"read", {}, {}})), 1, 60s).history;
  EXPECT_NEAR(static_cast<double>(history.operation_count()), 4000, 400);
  Duration longest{};
  for (EventIndex i = 1; i < history.size(); ++i) longest = std::max(longest, history.time(i) - history.time(i - 1));
  EXPECT_GT(longest, 300ms);
  EXPECT_LE(longest, 400ms);
}

}  // namespace
}  // namespace faultline
