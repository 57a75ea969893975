// The search for a cause of every open revision, such that the whole log gives every reply. Pure.
//
// It runs the instructions in order and makes a decision at each open revision. On a failure it jumps back to the last
// decision that the failure depends on (conflict-directed backjumping). Replies soon show every key again, so the jumps
// are short and the work is linear in practice. The steps are bounded by a multiple of the history's length.
#pragma once

#include "constraints.hpp"

namespace faultline::mvcc {

struct Assignment {
  enum class Outcome : std::uint8_t { found, impossible, undecided };

  Outcome outcome = Outcome::undecided;
  // If found: all causes by revision, and the deletes at compaction points that no reply shows.
  std::vector<MvccProof::Cause> causes = {};
  std::vector<Change> unseen_deletes = {};
  // Otherwise: no assignment that was tried got past this instruction, because of this key if that is not none.
  Instruction furthest = {};
  KeyId key = none;
};

// `log.causes` are tried first. REQUIRES: the log is not partial, and has passed all other checks.
Assignment search_assignment(const Log& log, CompactedDeletes compacted_deletes, const std::function<bool()>& stop);

}  // namespace faultline::mvcc
