// Tenancy: what a run does to a service and its data that are the user's, and how they become again what they were.
//
// A *service* is a JSON object: address, ports, data, ours (the data is), start, stop, kill, teardown, pid_file, pattern, takes_over, environment,
// log_files, run, peers. Each step is on disk, in the run's folder, before it is taken, so that any process can finish what a dead one began. One at a time.
#pragma once

#include <filesystem>

#include <nlohmann/json.hpp>

#include "deployment.hpp"
#include "wire/data_state.hpp"

namespace faultline::live::agent {

// Nothing: its start command, if it has one, is the daemon itself.
std::optional<DeploymentSpec> deployment_of(const nlohmann::json& service, const std::filesystem::path& folder);

struct Survey {
  bool runs = false;            // the service does, and would be taken over
  std::set<std::string> peers;  // see peers_of()
  std::string unit = {};        // of systemd, if it has one
};
// The error says what is in the way. Changes nothing.
Result<Survey> survey(const nlohmann::json& service, const std::filesystem::path& folder);
// With `takes_over` it stops the service, and blocks its data.
Result<void> move_in(nlohmann::json service, const std::filesystem::path& folder);
// With `takes_over` it gives the service a copy of its data. REQUIRES: move_in() has succeeded on every node.
Result<void> install_copy(const std::filesystem::path& folder);

// The functions below do nothing where nobody has moved in.
bool takes_over(const std::filesystem::path& folder);
// Does nothing after a reboot, since the saved command and pid file may then lead to another process.
void stop_service(const std::filesystem::path& folder, HealedLeftovers& report);
// Runs the teardown command, and removes the run's data. With `takes_over`, the data is blocked afterwards.
void move_out(const std::filesystem::path& folder, HealedLeftovers& report);
// Puts blocked data back, and starts the service. REQUIRES: no node of the run has a copy.
void restore_service(const std::filesystem::path& folder, HealedLeftovers& report);

// The run's folder has to stay unless this is `original`.
DataState data_state(const std::filesystem::path& folder);
// The report as a reply: {"done","remaining","data","original","nodes"}. It has data_state(), the place of the original
// data, and the number of the run's nodes.
nlohmann::json with_data_state(const HealedLeftovers& report, const std::filesystem::path& folder);
// Whether this node's data is blocked, and all other nodes say the same of theirs within a few minutes.
bool await_blocked_peers(const std::filesystem::path& folder);

}  // namespace faultline::live::agent
