// The target `maelstrom`: a local cluster whose network is a router of the lines on its daemons' stdin and stdout.
#pragma once

#include <faultline/live/cluster_target.hpp>

#include "options.hpp"

namespace faultline::maelstrom {

// REQUIRES: run.binary is the node's program.
std::unique_ptr<live::Target> make_target(live::TargetOptions run, const Options& options, const WorkloadInfo& workload,
                                          std::uint64_t seed);

}  // namespace faultline::maelstrom
