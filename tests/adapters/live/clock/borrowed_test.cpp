// A thread that has been borrowed for a system call continues as if it had not been, also if its tracer dies.
#include <gtest/gtest.h>
#include <sys/syscall.h>

#include <string>

#include "adapters/live/clock/injection/patch.hpp"
#include "support.hpp"

namespace faultline::live {
namespace {

using namespace std::chrono_literals;
using test::Target;

// The number of the system call in which it sleeps, or "running".
std::string call_of(const Target& target) {
  const std::string text = read_proc("/proc/" + std::to_string(target.pid()) + "/syscall");
  return text.substr(0, text.find(' '));
}

// Has the target's only thread make a system call, and then passes that thread to `afterwards`.
bool borrow(const Target& target, const std::function<void(clock::Borrowed&, const clock::Site&)>& afterwards = {}) {
  const auto site = clock::inspect(target.pid());
  auto thread = clock::Borrowed::any_of(target.pid());
  if (!site || !thread || !thread.value().settle(site.value().tail)) return false;
  const auto result = thread.value().call({.number = SYS_getpid});
  if (!result || result.value() != target.pid()) return false;
  if (afterwards) afterwards(thread.value(), site.value());
  return true;
}

// Returns once it has had CPU time for its loop.
void begin_computing(Target& target, const std::string& how) {
  target.expect_ready();
  ASSERT_EQ(target.ask("compute " + how), "computing");
  clockid_t clock{};
  ASSERT_EQ(::clock_getcpuclockid(target.pid(), &clock), 0);
  const std::int64_t until = test::true_clock(clock) + Duration(30ms).count();
  ASSERT_TRUE(test::eventually([&] { return test::true_clock(clock) > until; }));
}

std::string end_computing(Target& target) {
  ::kill(target.pid(), SIGUSR1);
  return target.line();
}

// A sleep that begins anew would show its own system call again.
TEST(BorrowedThread, ContinuesItsSleepForTheTimeThatIsLeft) {
  Target target;
  target.expect_ready();
  ASSERT_EQ(target.ask("sleep"), "sleeping");
  const auto sleeps_in = [&](long call) {
    return thread_state(target.pid(), target.pid()) == 'S' && call_of(target) == std::to_string(call);
  };
  ASSERT_TRUE(test::eventually([&] { return sleeps_in(SYS_clock_nanosleep); }));
  ASSERT_TRUE(borrow(target));
  ASSERT_TRUE(test::eventually([&] { return sleeps_in(SYS_clock_nanosleep) || sleeps_in(SYS_restart_syscall); }));
  EXPECT_EQ(call_of(target), std::to_string(SYS_restart_syscall));
}

TEST(BorrowedThread, KeepsTheRegistersThatItComputesWith) {
  for (const char* how : {"plain", "scalable"}) {
    Target target;
    begin_computing(target, how);
    ClockFault fault = test::attached(target.pid());
    ASSERT_TRUE(fault.restore().ok());
    EXPECT_EQ(end_computing(target), "intact") << how;
  }
}

TEST(BorrowedThread, ResumesByItselfFromTheVdsoIfItsTracerDies) {
  Target target;
  begin_computing(target, "plain");
  EXPECT_TRUE(test::in_child([&] {
    borrow(target, [](clock::Borrowed&, const clock::Site&) { ::_exit(0); });
    return false;
  }));
  EXPECT_EQ(end_computing(target), "intact");
}

// So it does if its tracer is late to take it from the probe.
TEST(BorrowedThread, ResumesByItselfFromTheSharedPagesWithAllOfItsRegisters) {
  Target target;
  begin_computing(target, "scalable");
  const auto leave_in_pages = [](clock::Borrowed& thread, const clock::Site& site) {
    const auto pages = clock::map_pages(thread, site);
    if (!pages || !thread.settle(site.tail) || !thread.call({.number = SYS_getpid})) return;
    const std::uint64_t resume = site.pages + clock::share_trampoline(*pages.value(), 0, thread.state());
    const clock::Registers& own = thread.state().registers;
    clock::write_registers(thread.tid(), clock::moved_to(own, resume, clock::stack_of(own)));
    ::_exit(0);
  };
  EXPECT_TRUE(test::in_child([&] {
    borrow(target, leave_in_pages);
    return false;
  }));
  EXPECT_EQ(end_computing(target), "intact");
}

}  // namespace
}  // namespace faultline::live
