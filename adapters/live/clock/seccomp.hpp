// The clock patch makes system calls on a thread of its process, for which that thread's seccomp filter may kill it. A filter
// cannot be read or suspended without CAP_SYS_ADMIN, so filters are counted instead. Those that this process has too are
// harmless, since clock_faults_work() has tried the calls under them. Any thread.
#pragma once

#include <sys/types.h>

#include <faultline/result.hpp>

namespace faultline::live::clock {

// Says that the nodes of this process have one more filter that kills for none of those calls: that of the disk supervisor,
// or the default profile of a container runtime.
void trust_filter_of_nodes();

// An error if the thread has further filters, beside the `added` ones that the caller has given it.
Result<void> require_known_filters(pid_t tid, int added = 0);

// The same, but no error if this process can suspend filters. It touches only a child of its own.
Result<void> require_harmless_filters(pid_t pid);

}  // namespace faultline::live::clock
