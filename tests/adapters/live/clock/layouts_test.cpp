// The patch in real processes whose vDSO is a synthetic one, whatever this machine's kernel has.
#include <gtest/gtest.h>
#include <sys/ptrace.h>
#include <sys/time.h>

#include <array>
#include <cmath>

#include "adapters/live/clock/injection/patch.hpp"
#include "support.hpp"
#include "synthetic_vdso.hpp"

namespace faultline::live {
namespace {

using namespace std::chrono_literals;

// A fork of this process, and so with its vDSO, that reports what its C library says the time is.
class Fork {
 public:
  Fork() {
    EXPECT_EQ(::pipe2(questions_.data(), O_CLOEXEC) | ::pipe2(answers_.data(), O_CLOEXEC), 0);
    pid_ = ::fork();
    if (pid_ != 0) return;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (char question = 0; ::read(questions_[0], &question, 1) == 1;) {
      timeval now{};
      ::gettimeofday(&now, nullptr);
      const Seconds seconds = {test::true_clock(CLOCK_REALTIME) / 1'000'000'000, now.tv_sec, ::time(nullptr)};
      if (::write(answers_[1], &seconds, sizeof seconds) < 0) break;
    }
    ::_exit(1);
  }
  ~Fork() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
    for (const int end : {questions_[0], questions_[1], answers_[0], answers_[1]}) ::close(end);
  }
  Fork(const Fork&) = delete;
  Fork& operator=(const Fork&) = delete;

  [[nodiscard]] pid_t pid() const { return pid_; }

  void expect_days_ahead(long days) const {
    Seconds seconds{};
    ASSERT_EQ(::write(questions_[1], "?", 1), 1);
    ASSERT_EQ(::read(answers_[0], &seconds, sizeof seconds), static_cast<ssize_t>(sizeof seconds));
    for (const std::int64_t seen : seconds)
      EXPECT_EQ(std::lround(static_cast<double>(seen - ::time(nullptr)) / 86'400), days);
  }

 private:
  using Seconds = std::array<std::int64_t, 3>;
  std::array<int, 2> questions_{}, answers_{};
  pid_t pid_ = 0;
};

test::Bytes vdso_of(pid_t pid) {
  const clock::Mapping mapping = clock::find_vdso(pid).value();
  return clock::read_memory(pid, mapping.begin, mapping.end - mapping.begin).value();
}

// A patcher that is killed leaves its trampoline in the vDSO.
void leave_a_trampoline(pid_t pid) {
  const auto site = clock::inspect(pid);
  ASSERT_TRUE(site.ok()) << site.error().to_string();
  EXPECT_TRUE(test::in_child([&] {
    auto thread = clock::Borrowed::any_of(pid);
    ::_exit(thread && thread.value().settle(site.value().tail) ? 0 : 1);
    return false;
  }));
}

// The test below runs this one again under each synthetic vDSO.
TEST(VdsoPatch, SkewsAForkAndLeavesItsVdsoAsItWas) {
  const Fork subject;
  subject.expect_days_ahead(0);
  const test::Bytes before = vdso_of(subject.pid());
  leave_a_trampoline(subject.pid());
  subject.expect_days_ahead(0);
  EXPECT_NE(vdso_of(subject.pid()), before);
  ClockFault fault = test::attached(subject.pid());
  ASSERT_TRUE(fault.set({.kind = ClockChange::Kind::jump, .by = 72h}).ok());
  subject.expect_days_ahead(3);
  const auto read = fault.read_back();
  EXPECT_TRUE(read.ok()) << read.error().to_string();
  ASSERT_TRUE(fault.restore().ok());
  subject.expect_days_ahead(0);
  EXPECT_EQ(vdso_of(subject.pid()), before);
}

// Runs a test of this program in a process whose vDSO is replaced before its first instruction. Returns its wait status.
int run_with_vdso(const test::Layout& layout, const char* filter) {
  const pid_t pid = ::fork();
  if (pid == 0) {
    ::ptrace(PTRACE_TRACEME, 0, nullptr, nullptr);
    ::execl("/proc/self/exe", "live_clock_test", "--gtest_brief=1", filter, nullptr);
    ::_exit(127);
  }
  int status = 0;
  ::waitpid(pid, &status, 0);
  const clock::Mapping mapping = clock::find_vdso(pid).value();
  EXPECT_TRUE(clock::poke_bytes(pid, mapping.begin, test::synthetic_vdso(layout, mapping.end - mapping.begin)).ok());
  ::ptrace(PTRACE_DETACH, pid, nullptr, nullptr);
  ::waitpid(pid, &status, 0);
  return status;
}

TEST(VdsoPatch, WorksInEachLayoutOfThisArchitecture) {
  int tried = 0;
  for (const test::Layout& layout : test::layouts()) {
    if (layout.instructions != &clock::native_instructions()) continue;
    EXPECT_EQ(run_with_vdso(layout, "--gtest_filter=VdsoPatch.SkewsAFork*"), 0) << layout.name;
    ++tried;
  }
  EXPECT_EQ(tried, 5);
}

}  // namespace
}  // namespace faultline::live
