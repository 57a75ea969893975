// The answer to a description's status probe. Pure.
#pragma once

#include <faultline/system_event.hpp>
#include <faultline/systems/description.hpp>

namespace faultline::systems {

// A field that is null is not reported. An error if the answer is no JSON, lacks a field, or has no number where one belongs.
Result<NodeStatus> status_in(std::string_view answer, const StatusDescription& fields);

}  // namespace faultline::systems
