// Circumstances: what the roles and terms of the nodes say about a read that missed a write.
#pragma once

#include "losses.hpp"

namespace faultline::reports {

// The most specific comes first.
enum class Circumstance : std::uint8_t {
  // A node forgot the term of the write or a later one, or a write that had been read is lost after a majority lost
  // power. If only the answering node lost data in a power loss, this ranks below `deposed_leader`.
  amnesia,
  // The read was served by a leader that already had a successor when the write became known, or by its follower.
  deposed_leader,
  // The answering node or its leader was upgraded since the write, or the versions are still mixed.
  upgraded,
  // No read returns the write, its term has ended, and no later write of that term is seen to survive.
  outgoing_writer,
  // The read ran while a new leader took office.
  new_leader,
  // The node came up after the write, and just before the read.
  restarted,
  // The read returned a write that had been overwritten but not yet acknowledged, as it would after a retry.
  applied_twice,
  // A node that did not lead answered with old data. This is never the cause of a lost write.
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
