// Tenancy: what a run does to a service and its data that are the user's, and how they become again what they were.
//
// A *service* is a JSON object: address, ports, data, ours (the data is), start, stop, kill, teardown, pid_file, pattern, takes_over, environment,
// log_files, quiet_ms. Each step is on disk, in the run's folder, before it is taken, so that any process can finish what a dead one began. One at a time.
#pragma once

#include <filesystem>

#include <nlohmann/json.hpp>

#include "deployment.hpp"

namespace faultline::live::agent {

// Nothing: its start command, if it has one, is the daemon itself.
std::optional<DeploymentSpec> deployment_of(const nlohmann::json& service, const std::filesystem::path& folder);

struct Survey {
  bool runs = false;            // the service does, and would be taken over
  std::set<std::string> peers;  // see peers_of()
};
// The error says what is in the way. Changes nothing.
Result<Survey> survey(const nlohmann::json& service, const std::filesystem::path& folder);
// With `takes_over` it stops the service, and puts a copy in the place of its data.
Result<void> move_in(nlohmann::json service, const std::filesystem::path& folder);

// These two do nothing where nobody has moved in.
void stop_service(const std::filesystem::path& folder, HealedLeftovers& report);
// The teardown command; then data and service come back. Unless `others_are_down`, the service starts only after `quiet_ms`: it must not
// meet a peer that still runs on the copy.
void move_out(const std::filesystem::path& folder, bool others_are_down, HealedLeftovers& report);

}  // namespace faultline::live::agent
