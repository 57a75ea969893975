// Relay: what an ssh connection runs on a node: brings lines of stdin to the run's keeper and its replies to stdout.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>

#include <faultline/result.hpp>

#include "history/base/descriptor.hpp"
#include "node_service.hpp"

namespace faultline::live::agent {

// Connects to the keeper of a run's folder; the error says that there is none.
Result<Descriptor> connect_to_keeper(const std::filesystem::path& folder);

// Makes the run's folder and a keeper in it, which outlives this process, and a guard that runs `rescue` when the keeper has ended. The error:
// another run has this host, or the folder cannot be made.
Result<void> start_keeper(const NodeService::Options& options, std::chrono::milliseconds time_to_live);

// Copies until either side ends.
void relay(int keeper);

// Is both the keeper and its relay, until the input ends. There is no guard and no other process, because a member that is
// PID 1 would inherit them as its children, and never reap them.
Result<void> serve_in_sidecar(const NodeService::Options& options, std::chrono::milliseconds time_to_live);

}  // namespace faultline::live::agent
