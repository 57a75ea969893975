// [cluster] check: a user's command that examines the cluster after recovery.
#pragma once

#include <functional>
#include <optional>

#include <faultline/system_event.hpp>
#include <faultline/systems/description.hpp>

namespace faultline::systems {

// Runs it beside the description, for two minutes at most. An event `asserted`, with the end of its output, if its exit status
// is not 0. An error if it cannot be run or does not end: that says nothing of the system.
Result<std::optional<SystemEvent>> run_check(const Description& system, const std::string& name, const Command& command,
                                             const std::function<bool()>& is_stopping);

}  // namespace faultline::systems
