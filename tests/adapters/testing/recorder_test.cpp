#include <gtest/gtest.h>

#include <atomic>
#include <map>
#include <stdexcept>
#include <thread>

#include <faultline/recorder.hpp>

namespace faultline {
namespace {

// Tickets show the order in which the calls took effect, which the recorded order must never contradict.
TEST(HistoryRecorder, NoCallIsRecordedAsBeginningAfterOneThatTookEffectLater) {
  constexpr unsigned threads = 4, calls = 3000;
  HistoryRecorder recorder;
  std::atomic<int> tickets{0};
  {
    std::vector<std::jthread> pool;
    for (unsigned i = 0; i < threads; ++i) {
      pool.emplace_back([&] {
        auto& client = recorder.client();
        for (unsigned call = 0; call < calls; ++call) {
          client.record("ticket", [&] {
            if (call % 500 == 0) std::this_thread::yield();
            return tickets.fetch_add(1, std::memory_order_relaxed);
          });
        }
      });
    }
  }
  const History history = recorder.history();
  ASSERT_EQ(history.operation_count(), threads * calls);
  std::int64_t greatest_returned = -1;
  for (EventIndex i = 0; i < history.size(); ++i) {
    const std::int64_t ticket = history.value(history.completed(history.operation_of(i))).as_integer();
    if (history.type(i) == EventType::ok) {
      greatest_returned = std::max(greatest_returned, ticket);
    } else {
      ASSERT_GT(ticket, greatest_returned) << "event " << i;
    }
    ASSERT_GE(history.time(i), history.time(i == 0 ? 0 : i - 1));
  }
}

TEST(HistoryRecorder, KeepsTheOrderOfCallsAndTheirOutcomes) {
  HistoryRecorder recorder;
  auto &first = recorder.client(), &second = recorder.client();
  first.invoke("put", 1, "x");
  EXPECT_EQ(second.record("get", nullptr, "x", [] { return 7U; }), 7U);
  first.fail("busy");
  EXPECT_THROW(second.record("put", 2, []() -> int { throw std::runtime_error("lost"); }), std::runtime_error);
  second.invoke("get");
  const History history = recorder.history();
  ASSERT_EQ(history.operation_count(), 4U);
  EXPECT_EQ(history.completed(0), 3U);
  EXPECT_EQ(history.outcome(0), Outcome::fail);
  EXPECT_EQ(history.operation(1).key, Value("x"));
  EXPECT_EQ(history.operation(1).output, Value(7));
  EXPECT_EQ(history.outcome(2), Outcome::info);
  EXPECT_EQ(history.outcome(3), Outcome::open);
  EXPECT_NE(history.operation(3).process, history.operation(2).process);
  EXPECT_EQ(history.warning_count(), 0U);
}

TEST(HistoryRecorder, ConvertsWhatCallsReturn) {
  enum class Colour : std::uint8_t { red, green };
  EXPECT_EQ(to_value(Colour::green), Value(1));
  EXPECT_EQ(to_value(std::optional<int>()), Value());
  EXPECT_EQ(to_value(std::optional(false)), Value(false));
  EXPECT_EQ(to_value(std::string("ab")), Value("ab"));
  EXPECT_EQ(to_value(std::map<std::size_t, std::vector<int>>{{1, {2, 3}}}).to_string(), "[[1 [2 3]]]");
}

}  // namespace
}  // namespace faultline
