// From a RunConfig to the Target that it tests.
#pragma once

#include <memory>

#include <faultline/live/target.hpp>

#include "run_config.hpp"

namespace faultline::runner {

// Whether an ordinary user's nodes on this machine get network namespaces, where the kernel allows a user namespace.
// `description` is null for a built-in target.
bool wants_user_namespace(live::NetworkKind network, const systems::Description* description);

// Bad input: a mechanism of faults that does not go with the rest of the configuration.
Result<void> check_mechanisms(const RunConfig& config);
// Starts nothing. Logs go below `directory`.
Result<std::unique_ptr<live::Target>> make_target(const RunConfig& config, const std::filesystem::path& directory,
                                                  live::OnReached on_reached = {});
// An interrupt ends the wait for nodes that start, by tearing down what there is. A running cluster is not waited for.
Result<void> set_up_unless_interrupted(live::Target& target, const SystemConfig& system);

// Whether the faults of this group do, in a run without disk images.
bool needs_supervised_disks(std::string_view group);

}  // namespace faultline::runner
