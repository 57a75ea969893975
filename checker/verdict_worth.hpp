// What a verdict without a contradiction is worth.
#pragma once

#include <string>

#include <faultline/verdict.hpp>

namespace faultline {

// Every key has a legal order, but no answer of the history could have been a violation: `reason` says what was missing. The verdict is
// `unknown`. For a history to be valid, a change must have succeeded or been seen, and something successful must have looked.
inline bool untested(const Verdict& verdict) {
  return verdict.kind == VerdictKind::unknown && !verdict.by_key.empty() &&
         verdict.by_key.front().kind == VerdictKind::valid;  // the worst comes first
}

// What the search alone says of the worst key: valid if there is a legal order, whether or not that shows anything.
inline VerdictKind searched(const Verdict& verdict) {
  return verdict.by_key.empty() ? verdict.kind : verdict.by_key.front().kind;
}

// The most frequent errors of the operations that did not succeed: "database space exceeded, 433 times; no answer, once".
std::string causes_of_failure(const History& history);

}  // namespace faultline
