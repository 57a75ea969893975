// The answer to a description's status probe. Pure.
#pragma once

#include <faultline/system_event.hpp>
#include <faultline/systems/description.hpp>

namespace faultline::systems {

// A field that is null is not reported. An error if the answer is no JSON, lacks a field, or has no number where one belongs.
Result<NodeStatus> status_in(std::string_view answer, const StatusDescription& fields);

struct ListedMember {
  std::string name, address = {};
  bool is_learner = false;
};

// What a node of a running cluster says about itself and its members.
struct MemberReport {
  NodeStatus status = {};
  std::string id = {}, release = {}, cluster = {};
  std::vector<ListedMember> members = {};
  bool knows_voters = false;
};

// The errors are those of status_in(). Any further field may be missing, since an older release may not have it.
Result<MemberReport> member_report_in(std::string_view answer, const StatusDescription& fields);

}  // namespace faultline::systems
