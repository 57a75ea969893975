// Compares the members of a described cluster through its status probe. It blocks.
#pragma once

#include "member_view.hpp"

namespace faultline::systems {

struct ComparisonOptions {
  std::string moment;     // "Before the command"
  bool is_final = false;  // the run's own clients have stopped
  bool has_digests = false;
  Duration limit{};  // for a member to catch up
  std::function<bool()> is_stopping;
};

struct ComparedMembers {
  std::string summary;
  std::optional<SystemEvent> failure;
  std::vector<live::Unexamined> gaps;
};

ComparedMembers compare_members(const std::vector<MemberEndpoint>& members, const MemberView::Ask& ask,
                                const ComparisonOptions& options);

}  // namespace faultline::systems
