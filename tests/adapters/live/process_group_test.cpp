// Ending the process group of a child.
#include "adapters/platform/process_group.hpp"

#include <gtest/gtest.h>
#include <poll.h>

#include <array>

#include "history/base/descriptor.hpp"

namespace faultline {
namespace {

// The leader and its child keep the pipe open while they live.
[[noreturn]] void lead_group_of_two(int pipe, bool leaves_group) {
  const pid_t former_group = ::getpgrp();
  ::setpgid(0, 0);
  if (::fork() > 0) {
    if (leaves_group) ::setpgid(0, former_group);
    if (::write(pipe, "x", 1) != 1) ::_exit(1);
  }
  ::poll(nullptr, 0, 60'000);
  ::_exit(0);
}

TEST(ProcessGroup, EndsWithAllItsMembersEvenIfItsLeaderHasLeftIt) {
  for (const bool leaves_group : {false, true}) {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);
    const Descriptor reading(ends[0]);
    const pid_t leader = ::fork();
    if (leader == 0) lead_group_of_two(ends[1], leaves_group);
    ::close(ends[1]);
    char ready = 0;
    ASSERT_EQ(::read(reading.get(), &ready, 1), 1);

    const int status = end_process_group(leader);
    EXPECT_EQ(WTERMSIG(status), SIGKILL);
    pollfd closed{reading.get(), POLLIN, 0};
    EXPECT_EQ(::poll(&closed, 1, 30'000), 1);
  }
}

}  // namespace
}  // namespace faultline
