// The revisions in etcd's replies, checked against each other. They state one order of all writes, on every key. Pure.
#pragma once

#include <vector>

#include <faultline/etcd/codec.hpp>
#include <faultline/system_event.hpp>

namespace faultline::etcd {

// One event for each rule that is broken, with its first violation and their count:
//   "went back"   an operation invoked after a reply with revision R must get at least R, and a write more than R.
//                 With serializable reads this binds only writes.
//   "used twice"  a revision belongs to one write, and everybody who reads it sees that write's key and value.
// Gaps are legal, since other clients may write too. Linear in the history.
std::vector<SystemEvent> revision_violations(const History& history, Reads reads);

}  // namespace faultline::etcd
