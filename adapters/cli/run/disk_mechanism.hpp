// The choice of the disk mechanism for a system whose writes the supervisor does not see, such as those through AIO.
//
// Disk images lose such writes, but need root and exclude the faults that act on single calls. So a run gets images if
// it has none of those faults, and otherwise loses only the variants that cannot work. A preset chooses by its seed, so
// that a hunt has runs of both kinds.
#pragma once

#include <vector>

#include "adapters/options/request.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// Requests to try instead of `given`, the best first. `config` was made of `given`. Some may turn out to be impossible.
std::vector<Request> requests_for_unseen_writes(const Request& given, const runner::RunConfig& config);

}  // namespace faultline::cli
