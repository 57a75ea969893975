// A described system as a Target, and what `faultline doctor` finds out about it. Thread rules and errors: see Target.
//
// set_up() ends once an operation has succeeded. A client that breaks the protocol ends the run, as a lost machine does.
#pragma once

#include <faultline/live/cluster_target.hpp>
#include <faultline/systems/description.hpp>

#include "adapters/features/deployment/members/running_target.hpp"

namespace faultline::systems {

// A completion has this field if its request was redirected to a URL without a path, and kept its own.
inline constexpr const char* pathless_location_field = "pathless_location";

// What the command line knows of every described system.
inline constexpr live::TargetRow row{.facts = {.name = "described", .password_variable = "FAULTLINE_PASSWORD"},
                                     .start = nullptr};

// REQUIRES: the description has `start`, or options.machines know how nodes start.
std::unique_ptr<live::Target> make_target(Description system, live::TargetOptions options,
                                          const WorkloadInfo& workload);

struct Visit {
  live::EndpointsOptions endpoints;
  std::filesystem::path run_directory;
  std::size_t concurrency = 1;
  std::function<bool()> is_stopping;
};
// Bad input: TLS or a user that the system's client would ignore.
Result<void> check_access(const Description& system, const live::EndpointsOptions& endpoints);
// A cluster that is already running. Bad input: URLs or certificates that cannot be used, a client that needs more than their addresses.
Result<std::unique_ptr<live::Target>> reach_target(Description system, const Visit& visit,
                                                   const WorkloadInfo& workload);

struct Finding {
  enum class State : std::uint8_t { ok, degraded, wrong };
  State state = State::ok;
  std::string name, what, remedy;
};
// Each REQUIRES a target of this header that is set up, and a thread in its client network. The first does operations of each kind and
// plays the usual mistakes of clients; the second kills a node, cuts one off and looks for the leader.
std::vector<Finding> examine_client(live::Target& target);
// Performs the operations of a model program on a new object, one after the other. The error: one got no usable answer.
Result<History> perform_in_order(live::Target& target, const std::vector<Event>& invocations);
std::vector<Finding> examine_nodes(live::Target& target, bool can_cut);
// The same REQUIRES. Each injects the fault into the first node, and returns why it does not work, if it does not. A power
// loss needs supervised disks.
std::optional<Finding> try_clock(live::Target& target);
std::optional<Finding> try_power_loss(live::Target& target);

}  // namespace faultline::systems
