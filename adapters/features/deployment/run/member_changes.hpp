// MemberChanges: turns the successive states of a running cluster into a note for each member that has changed. Pure.
#pragma once

#include "adapters/features/deployment/members/running_target.hpp"
#include "reports/run/member_notes.hpp"

namespace faultline::runner {

// A member has no name until it has started, so the note of another member says this.
inline constexpr const char* unstarted_member_change = "a member was added and has not started";

class MemberChanges {
 public:
  // The first state gives a note for every member, without a change.
  std::vector<reports::MemberNote> see(live::ClusterState state);

 private:
  live::ClusterState last_;
  std::size_t unstarted_ = 0;
};

}  // namespace faultline::runner
