// The stacks of a daemon that still runs. Any thread; bounded.
#pragma once

#include <faultline/live/machines.hpp>

namespace faultline::live {

// Sends SIGQUIT to a Go program, which ends it, or to a JVM, which is also asked for its virtual threads. Unwinds any
// other program. `log_end` is the size of its log. REQUIRES: the daemon runs on this machine.
Result<std::vector<std::string>> dump_threads(const NodeDaemon& daemon, std::uint64_t log_end,
                                              const std::function<bool()>& is_stopping);

// The lines that the daemon appends to its log from that offset on, until it pauses. They must include `first`, if that
// is not empty, and begin there.
std::vector<std::string> await_dump(const NodeDaemon& daemon, std::uint64_t log_end,
                                    const std::function<bool()>& is_stopping, std::string_view first = {});

}  // namespace faultline::live
