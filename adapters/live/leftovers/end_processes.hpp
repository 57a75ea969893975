// Ends the processes of a command, and waits until they are gone. Any thread; it blocks.
#pragma once

#include <sys/types.h>

#include <functional>
#include <vector>

#include <faultline/time.hpp>

namespace faultline::live {

// Sends SIGTERM to the processes that `find` returns, and after `grace` SIGKILL to those and to any that it has found
// since. It reaps none. Returns false if one is still there five seconds later, such as a process of another user.
bool end_processes(const std::function<std::vector<pid_t>()>& find, Duration grace);

// Kills a process group in that way. REQUIRES: its leader has not been reaped, so that the number is not another group's.
bool kill_group_and_wait(pid_t group);

}  // namespace faultline::live
