// Circumstances: what the roles and terms of the nodes say about a read that missed a write. See
// docs/internals/causes.md.
#pragma once

#include "losses.hpp"

namespace faultline::reports {

// The most specific comes first.
enum class Circumstance : std::uint8_t {
  amnesia,
  deposed_leader,
  upgraded,
  outgoing_writer,
  new_leader,
  restarted,
  applied_twice,
  follower,
  other
};

// As a cause spells it: "deposed-leader".
std::string_view circumstance_name(Circumstance circumstance);

// All that hold, the best explanation first; only `other` if none does. REQUIRES: the roles are known, and it missed a write.
std::vector<Circumstance> circumstances_of(const History& history, const Roles& roles, const Losses& losses,
                                           const WrongRead& wrong);

// "n1 answered as a follower." It is empty if the roles add nothing. REQUIRES: the circumstance holds.
std::string circumstance_sentence(const History& history, const Roles& roles, const Losses& losses,
                                  const WrongRead& wrong, Circumstance circumstance);

}  // namespace faultline::reports
