// PeerCheck: whether the members listen at the addresses that their peers have for them.
//
// A member with a wrong peer address still serves as long as it can connect to the leader, and the quorum is lost only at
// the next failure. Many networks keep clients from the peer ports, so a missing answer counts only if that member has
// answered before, or if another one does. It contacts them only with --cluster. One thread; it blocks.
#pragma once

#include "member_view.hpp"

namespace faultline::members {

struct PeerDoubt {
  NodeName member;
  std::string reason;
  bool is_required = false, is_damage = false;  // see Unexamined
};

class PeerCheck {
 public:
  // The first call learns what later ones compare with.
  std::vector<PeerDoubt> examine(const MemberView& view, MemberSource& source);

 private:
  [[nodiscard]] bool has_changed(const ListedMember& member) const;
  // The other member to which a peer address of `member` leads, if there is one.
  [[nodiscard]] const ListedMember* owner_of_address(const ListedMember& member, const MemberView& view) const;

  std::map<std::string, ListedMember> first_;  // by id
  std::set<std::string> have_listened_;        // ids
};

}  // namespace faultline::members
