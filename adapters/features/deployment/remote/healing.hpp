// Undoing what a run has left on remote nodes, also from another process. heal_node() is the way in from the journal.
#pragma once

#include "machines.hpp"

namespace faultline::live::remote {

// The journal's entry for a node, without secrets. `state`: as the inventory has it. With `takes-over` the nodes can only
// be healed together, so one entry has all of them: {"nodes":{"n1":…}}.
Json connection_of(const NodeLink& link, const std::string& state);

// By node: what it has undone of one run, or why that is not known.
using Undone = std::map<NodeName, Result<Swept>>;

// Whether every node has confirmed that it has no copy of the data. The error says what to do about those in doubt.
Result<void> check_no_copy_is_left(const Undone& undone);

// By node: what NodeLink::connect() has found.
using Sweeps = std::map<NodeName, Result<std::vector<Swept>>>;

// Connects to all nodes, and undoes what dead runs have left. Blocked data is put back if all nodes of its run are among
// these and report it; otherwise it counts as remaining.
Sweeps connect_and_sweep(const RemoteNodes& nodes);

}  // namespace faultline::live::remote
