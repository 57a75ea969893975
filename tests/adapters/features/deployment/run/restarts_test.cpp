#include "adapters/features/deployment/run/restarts.hpp"

#include <gtest/gtest.h>

namespace faultline::runner {
namespace {

// Each letter is a restart of that member, of three.
std::string looping_member(const std::string& restarted, Duration between) {
  Restarts restarts;
  Instant now{};
  for (const char member : restarted) {
    for (const char* name : {"a", "b", "c"}) restarts.see(name, true, now);
    restarts.see(std::string(1, member), false, now += between);
  }
  const auto loop = restarts.crash_loop();
  return loop ? loop->nodes.front() : "";
}

TEST(Restarts, ARolloutOfSeveralRoundsOrOneSlowShutdownIsNoCrashLoop) {
  EXPECT_EQ(looping_member("abcabcabc", std::chrono::seconds(5)), "");
  EXPECT_EQ(looping_member("bbbbbb", std::chrono::milliseconds(100)), "");
}

TEST(Restarts, OneMemberOrAllThatKeepStoppingAreACrashLoop) {
  EXPECT_EQ(looping_member("bbb", std::chrono::seconds(5)), "b");
  EXPECT_EQ(looping_member("abcabcabcabca", std::chrono::seconds(5)), "a");
}

}  // namespace
}  // namespace faultline::runner
