// The stress test. A budget here is only the longest that a test waits for what it expects.
#include <sched.h>

#include <csignal>
#include <future>
#include <map>
#include <set>
#include <stdexcept>
#include <thread>

#include <faultline/gtest.hpp>

#include "planted_races.hpp"

namespace faultline {
namespace {

using namespace std::chrono_literals;
using ::testing::IsSubstring;

class Stress : public ::testing::Test {
 protected:
  void SetUp() override {
    cpu_set_t allowed;
    ASSERT_EQ(::sched_getaffinity(0, sizeof allowed, &allowed), 0);
    if (CPU_COUNT(&allowed) < 2) GTEST_SKIP() << "races need two cores";
  }
};

// On a busy machine, the threads may not run at the same time for a while.
template <class Test, class IsAwaited>
AssertionOutcome repeated_until(Test test, IsAwaited is_awaited) {
  AssertionOutcome outcome = test({.budget = 100ms});
  for (int tries = 1; tries < 200 && !is_awaited(outcome); ++tries) outcome = test({.budget = 100ms});
  return outcome;
}

bool has_overlapped(const AssertionOutcome& outcome) { return !outcome.message.starts_with("No two calls"); }

TEST_F(Stress, FindsEachRaceOfTwoCallsWithAShortScenario) {
  for (const planted::Subject& subject : std::span(planted::subjects).first(4)) {
    const auto outcome =
        repeated_until(subject.with_race, [](const auto& one) { return !one.passed && has_overlapped(one); });
    EXPECT_PRED_FORMAT2(IsSubstring, "Not linearizable", outcome.message) << subject.name;
    EXPECT_LT(std::ranges::count(outcome.message, '\n'), 30) << outcome.message;
  }
}

TEST_F(Stress, FindsARaceThatNeedsAThreadToStandStillAndNamesItsCall) {
  const auto outcome =
      repeated_until(planted::slots<true>, [](const auto& one) { return !one.passed && has_overlapped(one); });
  EXPECT_PRED_FORMAT2(IsSubstring, "Not linearizable", outcome.message);
  const std::size_t raced = outcome.message.find("may have raced");
  ASSERT_NE(raced, std::string::npos) << outcome.message;
  EXPECT_PRED_FORMAT2(IsSubstring, "push", outcome.message.substr(raced));
}

TEST_F(Stress, LeavesTheSignalOfItsStallsAsItFoundIt) {
  static std::atomic<int> received;
  void (*const own_handler)(int) = [](int) { ++received; };
  for (const auto handler : {own_handler, SIG_DFL}) {
    std::signal(SIGURG, handler);
    EXPECT_TRUE(repeated_until(planted::counter<false>, has_overlapped).passed);
    EXPECT_EQ(std::signal(SIGURG, SIG_DFL), handler);
  }
  EXPECT_EQ(received, 0);
}

TEST_F(Stress, PassesTheCorrectObjects) {
  for (const planted::Subject& subject : planted::subjects) {
    const auto outcome = repeated_until(subject.correct, has_overlapped);
    EXPECT_TRUE(outcome.passed) << subject.name << ": " << outcome.message;
  }
}

struct LockedMap {
  std::mutex mutex;
  std::map<int, int> values;
  bool forgets_erasures = false;
};

AssertionOutcome test_map(bool forgets_erasures, const StressOptions& options) {
  const auto put = [](LockedMap& map, auto& client, int key, int value) {
    client.record("put", value, key, [&] {
      const std::lock_guard lock(map.mutex);
      map.values[key] = value;
    });
  };
  const auto erase = [](LockedMap& map, auto& client, int key) {
    client.record("delete", nullptr, key, [&] {
      const std::lock_guard lock(map.mutex);
      return map.forgets_erasures ? map.values.contains(key) : map.values.erase(key) > 0;
    });
  };
  const auto make = [=] {
    auto map = std::make_unique<LockedMap>();
    map->forgets_erasures = forgets_erasures;
    return map;
  };
  return run_stress_test("kv", make, {put, erase}, options);
}

TEST_F(Stress, OperationsThatRecordThemselvesMayHaveKeys) {
  const auto correct =
      repeated_until([](const StressOptions& given) { return test_map(false, given); }, has_overlapped);
  EXPECT_TRUE(correct.passed) << correct.message;
  const auto wrong = repeated_until([](const StressOptions& given) { return test_map(true, given); },
                                    [](const auto& one) { return !one.passed && has_overlapped(one); });
  EXPECT_PRED_FORMAT2(IsSubstring, "Not linearizable", wrong.message);
}

using Total = std::atomic<int>;
Total new_total() { return 0; }
int fetch_add(Total& total, int amount) { return total.fetch_add(amount); }

TEST_F(Stress, FailsIfNoCallsOverlap) {
  const auto outcome =
      run_stress_test("counter-with-total", new_total, {{"fetch_add", fetch_add}}, {.budget = 20ms, .threads = 1});
  EXPECT_FALSE(outcome.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "No two calls overlapped", outcome.message);
}

TEST_F(Stress, TheLastScenarioNeedNotShowWhatItsAnswersMean) {
  constexpr int batch = 128;
  int made = 0;
  const auto make = [&] {
    if (++made == batch + 1) std::this_thread::sleep_for(500ms);
    return std::set<int>();
  };
  const auto use = [&](std::set<int>& set, auto& client) {
    for (int i = 0; i < 2; ++i) client.record("add", 5, [&] { return set.insert(5).second; });
    const int removed = made > batch ? 6 : 5;
    client.record("remove", removed, [&] { return set.erase(removed); });
  };
  const auto outcome = run_stress_test("set", make, {use}, {.budget = 500ms, .threads = 1});
  EXPECT_PRED_FORMAT2(IsSubstring, "No two calls overlapped", outcome.message);
}

TEST_F(Stress, FailsIfAnOperationThrows) {
  const auto throws = [](Total&) -> int { throw std::out_of_range("empty ##[error]"); };
  const auto outcome = run_stress_test("counter", new_total, {{"read", throws}});
  EXPECT_FALSE(outcome.passed);
  EXPECT_EQ(outcome.message, "A call of read threw an exception: empty ##\\u005berror].\n");
}

TEST_F(Stress, FailsIfAnOperationDoesNotReturn) {
  std::promise<void> release;
  const auto waits = [released = release.get_future().share()](Total&) { released.wait(); };
  const auto outcome = run_stress_test("counter", new_total, {{"inc", waits}}, {.hang_limit = 2s});
  release.set_value();
  EXPECT_FALSE(outcome.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "inc did not return", outcome.message);
}

TEST_F(Stress, FailsIfResultsGoUncheckedOrNothingIsTested) {
  const StressOptions brief{.budget = 200ms, .threads = 1};
  const auto read = [](Total& total) { return total.load(); };
  const auto unchecked = run_stress_test("counter", new_total, {{"add", fetch_add}, {"read", read}}, brief);
  EXPECT_PRED_FORMAT2(IsSubstring, "does not check every result", unchecked.message);
  EXPECT_PRED_FORMAT2(IsSubstring, "Nothing was tested",
                      run_stress_test("counter", new_total, {{"read", read}}, brief).message);
  EXPECT_PRED_FORMAT2(IsSubstring, "does not support look",
                      run_stress_test("counter", new_total, {{"look", read}}, brief).message);
}

}  // namespace
}  // namespace faultline
