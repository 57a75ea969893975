// Time namespaces, as Docker gives each container one. They move the monotonic clocks of their processes by fixed offsets.
//
// A process is skewed from the time that its namespace shows. The exception is a child that an untraced process forks
// into a new namespace during a fault, without executing a program: a change of rate also multiplies its offset.
#pragma once

#include <sys/types.h>

#include <faultline/result.hpp>

#include "pages.hpp"

namespace faultline::live::clock {

// Whether the process was forked into another namespace than its parent is in.
bool has_left_parents_namespace(pid_t pid);
// All zero if the process is in this one's namespace.
Result<NamespaceOffsets> namespace_offsets_of(pid_t pid);

}  // namespace faultline::live::clock
