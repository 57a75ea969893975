// Finds all that the nodes and clients of a run have started, whatever its process group and parent have become.
//
// Such a process has two marks, which its children inherit: a variable, and a number as its limit of file locks. Linux
// has not enforced that limit since 2.4.25. The variable survives `sudo -E`, and the limit survives `env -i`.
// Thread rules: any thread.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include <faultline/result.hpp>

#include "adapters/platform/child.hpp"

namespace faultline::live {

void mark_as_part_of_run(ChildCommand& command, const std::string& run_id);
// Those that live, other than this process.
std::vector<pid_t> processes_of_run(const std::string& run_id);
// Kills them, and waits until they are gone.
Result<void> end_processes_of_run(const std::string& run_id);

// Whether the limit can be set. If not, a process is found only by its environment.
bool can_mark_by_limit();

}  // namespace faultline::live
