// Finds a place in the log for the requests whose replies have no revision: compactions, refusals and some revokes.
//
// Each is placed, in the order of their completions, at the lowest revision that gives its reply. That raises the
// floor of whatever begins later as little as possible, so if this fails, every placement does. A certificate thus needs
// no such places. The checker calls this too, on the log that it is about to certify. Pure.
#pragma once

#include <functional>

#include <faultline/mvcc.hpp>

#include "evidence.hpp"

namespace faultline::mvcc::verifier {

struct KnownLog {
  bool others_compact = false;
  std::function<std::optional<bool>(const Request&, Revision)> conditions_hold;  // nullopt: not known
  // If the log is not complete, the next two are unset, and whatever is not known counts in favour of the request.
  bool is_complete = false;
  std::span<const MvccProof::Cause> causes = {};
  std::function<Revision(LeaseId)> released_at = {};  // the revision from which on no key holds the lease
};

struct Unplaced {
  OperationIndex operation = none;
  Revision revision = 0;  // the highest that was shown when it completed
};

// False if the history has no such request.
bool needs_schedule(const Operations& all);
// REQUIRES: the replies that have revisions agree with real time.
std::optional<Unplaced> first_unplaced(const Evidence& evidence, const KnownLog& log);

}  // namespace faultline::mvcc::verifier
