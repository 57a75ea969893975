// Processes in a time namespace of their own, as in a container.
#include <gtest/gtest.h>
#include <sched.h>

#include <fstream>
#include <sstream>

#include <faultline/live/clock_tracer.hpp>

#include "adapters/live/clock/injection/time_namespace.hpp"
#include "support.hpp"
#include "tests/support/requirements.hpp"

namespace faultline::live {
namespace {

using namespace std::chrono_literals;
using test::Target;

constexpr int new_time_namespace = 0x80;  // CLONE_NEWTIME, which older system headers lack

Result<void> time_namespaces_work() {
  if (test::in_child([] { return ::unshare(new_time_namespace) == 0; })) return {};
  return Error::environment("needs root, and a kernel with time namespaces");
}

bool make_namespace_for_children(long seconds) {
  if (::unshare(new_time_namespace) != 0) return false;
  std::ofstream offsets("/proc/self/timens_offsets");
  offsets << "monotonic " << seconds << " 0\nboottime " << seconds << " 5\n" << std::flush;
  return offsets.good();
}

bool enter_namespace(long seconds) {
  return make_namespace_for_children(seconds) &&
         ::setns(::open("/proc/self/ns/time_for_children", O_RDONLY | O_CLOEXEC), new_time_namespace) == 0;
}

// Docker's offset, one far ahead, and one that takes the clocks nearly back to zero.
std::vector<long> offsets_in_seconds() { return {0, 1'000'000, 1 - test::true_clock(CLOCK_MONOTONIC) / 1'000'000'000}; }

auto in_namespace(long seconds) {
  return [seconds](const std::function<void()>& execute) {
    if (enter_namespace(seconds)) execute();
  };
}

// A rate shows a wrong offset, which it multiplies; a jump would not.
TEST(TimeNamespace, AClockInOneIsSlowedFromItsOwnTime) {
  FL_SKIP_UNLESS(time_namespaces_work());
  for (const long seconds : offsets_in_seconds()) {
    Target target({"0"}, in_namespace(seconds));
    target.expect_ready();
    ClockFault fault = test::attached(target.pid());
    const std::int64_t began = test::true_clock(CLOCK_MONOTONIC);
    ASSERT_TRUE(fault.set({.group = ClockGroup::both, .kind = ClockChange::Kind::jump, .by = 1h}).ok());
    ASSERT_TRUE(fault.set({.group = ClockGroup::both, .kind = ClockChange::Kind::rate, .rate = 0.5}).ok());
    const auto skews = target.skews();
    const double passed = test::milliseconds(Duration(test::true_clock(CLOCK_MONOTONIC) - began));
    for (const std::size_t clock : {0U, 1U, 6U, 7U}) EXPECT_NEAR(skews.at(clock), 3600e3, 2 * passed) << seconds;
    const auto read = fault.read_back();
    EXPECT_TRUE(read.ok()) << seconds << ": " << read.error().to_string();
  }
}

TEST(TimeNamespace, AWaitInOneFollowsTheSkewedClock) {
  FL_SKIP_UNLESS(time_namespaces_work());
  for (const long seconds : offsets_in_seconds()) {
    Target target({"0"}, in_namespace(seconds));
    target.expect_ready();
    auto tracer = ClockTracer::attach(target.pid(), [&] { return std::vector{target.pid()}; });
    ASSERT_TRUE(tracer.ok()) << tracer.error().to_string();
    ASSERT_TRUE(tracer.value().set({.group = ClockGroup::mono, .kind = ClockChange::Kind::rate, .rate = 1000}).ok());
    for (const std::string how : {"cond", "sleep", "timerfd", "timer"}) {
      ASSERT_EQ(target.ask("until " + how + " mono 60000"), "waiting");
      std::int64_t seen = 0, truly = 0;
      std::istringstream(target.line()) >> seen >> truly;
      EXPECT_GE(Duration(seen), 60s) << how << " at " << seconds;
      EXPECT_LT(Duration(truly), 60s) << how << " at " << seconds;
    }
  }
}

TEST(TimeNamespace, AChildThatIsForkedIntoOneIsSlowedFromItsOwnTime) {
  FL_SKIP_UNLESS(time_namespaces_work());
  Target target;
  target.expect_ready();
  auto tracer = ClockTracer::attach(target.pid(), [&] { return std::vector{target.pid()}; });
  ASSERT_TRUE(tracer.ok()) << tracer.error().to_string();
  const std::int64_t began = test::true_clock(CLOCK_MONOTONIC);
  ASSERT_TRUE(tracer.value().set({.group = ClockGroup::mono, .kind = ClockChange::Kind::jump, .by = 1h}).ok());
  ASSERT_TRUE(tracer.value().set({.group = ClockGroup::mono, .kind = ClockChange::Kind::rate, .rate = 0.5}).ok());
  ASSERT_EQ(target.ask("unshare"), "unshared");
  const auto skews = target.skews("fork");
  EXPECT_NEAR(skews.at(1), 3600e3, 2 * test::milliseconds(Duration(test::true_clock(CLOCK_MONOTONIC) - began)));
}

// The outer process has no part in the namespace that it has made for its children.
TEST(TimeNamespace, TheOffsetsOfAProcessAreNotThoseOfItsFutureChildren) {
  FL_SKIP_UNLESS(time_namespaces_work());
  Target target({"0"}, [](const std::function<void()>&) {
    if (!make_namespace_for_children(100)) return;
    if (::fork() == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      ::dprintf(1, "%d\n", make_namespace_for_children(7000) ? ::getpid() : 0);
    }
    ::pause();
  });
  const auto inner = clock::namespace_offsets_of(std::stoi(target.line()));
  ASSERT_TRUE(inner.ok()) << inner.error().to_string();
  const auto outer = clock::namespace_offsets_of(target.pid());
  ASSERT_TRUE(outer.ok()) << outer.error().to_string();
  EXPECT_EQ(Duration(inner.value().clocks[CLOCK_MONOTONIC]), 100s);
  EXPECT_EQ(Duration(inner.value().clocks[CLOCK_BOOTTIME]), 100s + 5ns);
  EXPECT_EQ(inner.value().clocks[CLOCK_REALTIME], 0);
  EXPECT_EQ(outer.value().clocks[CLOCK_MONOTONIC], 0);
}

}  // namespace
}  // namespace faultline::live
