// From a violation in a whole `mvcc` history to a few operations that show it, and to its picture. Pure.
#pragma once

#include "log.hpp"

namespace faultline::mvcc {

struct Counterexample {
  Violation violation;  // as these operations show it
  Scope scope;          // the loosest in which they do. If it is partial, they prove the violation by themselves
  std::vector<OperationIndex> operations;
  bool is_minimal = false;  // without any one of them the violation is gone
};

// After `stop`, it returns what it has.
Counterexample shrink(const Log& log, const Violation& violation, const std::function<bool()>& stop);
// The counterexample as a history that has the same violation, without the watch responses that it does not need.
std::vector<Event> excerpt_of(const Operations& all, const Counterexample& example, const std::function<bool()>& stop);

RevisionView view_of(const Log& log, const Violation& violation);

}  // namespace faultline::mvcc
