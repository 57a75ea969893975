#include <faultline/live/clock_tracer.hpp>

#include <sys/epoll.h>

#include <array>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "adapters/live/clock/injection/process.hpp"
#include "support.hpp"

namespace faultline::live {
namespace {

using namespace std::chrono_literals;
using test::Target;

constexpr double skew_tolerance_ms = 2000;

ClockChange jump_by(Duration by, ClockGroup group = ClockGroup::wall) {
  return {.group = group, .kind = ClockChange::Kind::jump, .by = by};
}

ClockTracer traced(const Target& target) {
  auto tracer = ClockTracer::attach(target.pid(), [&] { return std::vector{target.pid()}; });
  EXPECT_TRUE(tracer.ok()) << (tracer ? "" : tracer.error().to_string());
  FL_ASSERT(tracer.ok());
  EXPECT_EQ(tracer.value().unadjusted_waits(), "");
  return std::move(tracer).value();
}

// How far the skewed clock and the true one have moved during a wait.
struct Waited {
  Duration seen, truly;
};

// Returns once the target sleeps in the kernel, or has finished a short wait.
void begin_wait(Target& target, const std::string& how, const std::string& rest) {
  ASSERT_EQ(target.ask("until " + how + " " + rest), "waiting");
  ASSERT_TRUE(test::eventually([&] { return thread_state(target.pid(), target.pid()) == 'S'; }));
}

Waited end_of_wait(Target& target) {
  std::int64_t seen = 0, truly = 0;
  std::istringstream(target.line()) >> seen >> truly;
  return {Duration(seen), Duration(truly)};
}

// An unadjusted wait ends at once behind the true time, and an hour late ahead of it.
TEST(ClockTracer, AWaitLastsAsLongAfterAStepInEitherDirection) {
  for (const Duration step : {-1h, 1h}) {
    Target target;
    target.expect_ready();
    ClockTracer tracer = traced(target);
    ASSERT_TRUE(tracer.set(jump_by(step)).ok());
    for (const char* how : {"cond", "sleep", "timerfd", "timer"}) {
      begin_wait(target, how, "wall 30");
      EXPECT_GE(end_of_wait(target).seen, 30ms) << how;
    }
    EXPECT_EQ(tracer.unadjusted_waits(), "");
  }
}

TEST(ClockTracer, AWaitFollowsTheRateOfTheMonotonicClock) {
  Target target;
  target.expect_ready();
  ClockTracer tracer = traced(target);
  const auto run_at = [&](double rate) {
    ASSERT_TRUE(tracer.set({.group = ClockGroup::mono, .kind = ClockChange::Kind::rate, .rate = rate}).ok());
  };
  run_at(0.25);
  for (const char* how : {"cond", "sleep", "timerfd", "timer"}) {
    begin_wait(target, how, "mono 20");
    EXPECT_GE(end_of_wait(target).truly, 80ms) << how;
  }
  run_at(1000);
  for (const char* how : {"cond", "sleep", "timerfd", "timer"}) {
    begin_wait(target, how, "mono 60000");
    const Waited waited = end_of_wait(target);
    EXPECT_GE(waited.seen, 60s) << how;
    EXPECT_LT(waited.truly, 60s) << how;
  }
}

TEST(ClockTracer, AStepAheadEndsAWaitThatBeganBeforeTheTracing) {
  for (const char* how : {"cond", "sleep", "timerfd"}) {
    Target target;
    target.expect_ready();
    begin_wait(target, how, "wall 3600000");
    ClockTracer tracer = traced(target);
    ASSERT_TRUE(tracer.set(jump_by(2h)).ok());
    EXPECT_GE(end_of_wait(target).seen, 2h) << how;
  }
}

TEST(ClockTracer, AStepBackProlongsAWaitUntilTheClockIsRight) {
  for (const char* how : {"cond", "sleep", "timerfd"}) {
    Target target;
    target.expect_ready();
    ClockTracer tracer = traced(target);
    ASSERT_TRUE(tracer.set({.kind = ClockChange::Kind::freeze}).ok());
    begin_wait(target, how, "wall 20");
    ASSERT_TRUE(tracer.set(jump_by(-1h)).ok());
    ASSERT_TRUE(tracer.set({.kind = ClockChange::Kind::rate, .rate = 1}).ok());
    std::this_thread::sleep_for(100ms);
    tracer.set_right();
    const Waited waited = end_of_wait(target);
    EXPECT_GE(waited.truly, 100ms) << how;
    EXPECT_GE(waited.seen, 20ms) << how;
  }
}

TEST(ClockTracer, EveryProgramOfADaemonStartsUnderTheSkew) {
  std::array<int, 2> gate{};
  ASSERT_EQ(::pipe2(gate.data(), O_CLOEXEC), 0);
  Target target({"0"}, [&](const std::function<void()>& execute) {
    char go = 0;
    if (::read(gate[0], &go, 1) == 1) execute();
  });
  auto tracer = ClockTracer::before_exec(target.pid(), {jump_by(-24h)});
  ASSERT_TRUE(tracer.ok()) << tracer.error().to_string();
  ASSERT_EQ(::write(gate[1], "!", 1), 1);
  tracer.value().await_exec();
  target.expect_ready();
  const double day_back = test::milliseconds(-24h);
  EXPECT_NEAR(target.skews()[0], day_back, skew_tolerance_ms);
  EXPECT_NEAR(target.skews("spawn")[0], day_back, skew_tolerance_ms);
  EXPECT_EQ(target.ask("exec"), "ready");
  EXPECT_NEAR(target.skews()[0], day_back, skew_tolerance_ms);
  begin_wait(target, "cond", "wall 30");
  EXPECT_GE(end_of_wait(target).seen, 30ms);
  EXPECT_GE(tracer.value().reads().wall, 15U) << "five in each of three programs, of which two have ended";
  EXPECT_TRUE(tracer.value().unreached().empty());
  tracer.value().set_right();
  EXPECT_NEAR(target.skews("spawn")[0], 0, skew_tolerance_ms);
  for (const int end : gate) ::close(end);
}

TEST(ClockTracer, APausedProcessStaysPausedThroughAChange) {
  Target target;
  target.expect_ready();
  ClockTracer tracer = traced(target);
  begin_wait(target, "cond", "wall 3600000");
  ::kill(target.pid(), SIGSTOP);
  ASSERT_TRUE(test::eventually([&] { return thread_state(target.pid(), target.pid()) == 't'; }));
  const std::uint64_t reads = tracer.reads().wall;
  ASSERT_TRUE(tracer.set(jump_by(2h)).ok());
  std::this_thread::sleep_for(50ms);
  EXPECT_EQ(tracer.reads().wall, reads);
  ::kill(target.pid(), SIGCONT);
  EXPECT_GE(end_of_wait(target).seen, 2h);
}

TEST(ClockTracer, ThreadsAndSignalsOfABusyProcessAreUnharmed) {
  Target target({"1", "churn"});
  target.expect_ready();
  ClockTracer tracer = traced(target);
  const auto before = target.stats();
  // On a busy machine, it may take more rounds until the process has started a thread and got a signal.
  const auto has_churned = [&] {
    const auto now = target.stats();
    return now.at("threads") > before.at("threads") && now.at("signals") > before.at("signals");
  };
  for (int round = 0; round < 20 || (round < 10'000 && !has_churned()); ++round) {
    ASSERT_TRUE(tracer.set(jump_by(round % 2 == 0 ? 1h : -2h)).ok());
    ASSERT_EQ(target.ask("until cond wall 5"), "waiting");
    ASSERT_GE(end_of_wait(target).seen, 5ms);
  }
  const auto after = target.stats();
  EXPECT_GT(after.at("threads"), before.at("threads"));
  EXPECT_GT(after.at("signals"), before.at("signals"));
  EXPECT_EQ(after.at("corrupt") + after.at("backward"), 0U);
}

// epoll_wait() fails with EINTR at any signal that reaches its thread, even one that is ignored.
TEST(ClockTracer, TheStopsOfAProcessInterruptNoOtherThreadOfTheTracersProcess) {
  Target target({"0", "churn"});
  target.expect_ready();
  const ClockTracer tracer = traced(target);
  const Descriptor nothing(::epoll_create1(EPOLL_CLOEXEC));
  epoll_event event{};
  EXPECT_EQ(::epoll_wait(nothing.get(), &event, 1, 100), 0);
}

TEST(ClockTracer, TheDaemonsExitStatusIsLeftToItsParent) {
  Target target;
  target.expect_ready();
  ClockTracer tracer = traced(target);
  EXPECT_EQ(target.ask("quit"), "(ended)");
  ASSERT_TRUE(test::eventually([&] { return status_field(target.pid(), "TracerPid") == "0"; }));
  siginfo_t ended{};
  ASSERT_EQ(::waitid(P_PID, static_cast<id_t>(target.pid()), &ended, WEXITED | WNOWAIT), 0);
  EXPECT_EQ(ended.si_code, CLD_EXITED);
  EXPECT_TRUE(tracer.set(jump_by(1s)).ok());
}

TEST(ClockTracer, AProcessDoesNotOutliveItsTracer) {
  Target target;
  target.expect_ready();
  traced(target);
  EXPECT_EQ(target.line(), "(ended)");
}

}  // namespace
}  // namespace faultline::live
