// The answer to a description's status probe. Pure.
#pragma once

#include <faultline/system_event.hpp>
#include <faultline/systems/description.hpp>

#include "member_report.hpp"

namespace faultline::systems {

// A field that is null is not reported. An error if the answer is no JSON, lacks a field, or has no number where one belongs.
Result<NodeStatus> status_in(std::string_view answer, const StatusDescription& fields);

// The errors are those of status_in(). Any further field may be missing, since an older release may not have it.
// `list` is the answer to the second probe, if the status has one and it has answered.
Result<members::MemberReport> member_report_in(std::string_view answer, const StatusDescription& fields,
                                               std::string_view list = {});

}  // namespace faultline::systems
