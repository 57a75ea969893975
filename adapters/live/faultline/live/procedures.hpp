// What a system contributes to an operator's procedures of several steps: a change of version, a learner that stays,
// and a recovery from one member. The cluster stops and starts the daemons; see cluster/faults/procedures.hpp.
//
// A function with a limit makes one attempt, from a thread in the client network. A function may be left empty.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

namespace faultline::live {

struct NodePlace;

// Versions are indices, as in NodePlace.
struct VersionChange {
  std::size_t from = 0, to = 0;
};

struct NamedChange {
  std::string from, to;  // "3.6.18"
  bool is_downgrade = false;
};

struct Procedures {
  using Step = std::function<Result<void>(const NodePlace& node, Duration limit)>;

  // Returns bad input if no sequence of changes leads to this version. It is also called before the nodes start.
  std::function<Result<void>(std::size_t version)> can_reach_version = {};
  // Returns true once the daemons may be replaced, and false while the system is getting there. Bad input is final.
  std::function<Result<bool>(VersionChange change, std::span<const NodePlace> members, Duration limit)>
      prepare_version = {};
  // Returns nothing if the releases are not known. The versions are then told by their numbers.
  std::function<std::optional<NamedChange>(VersionChange change)> name_change = {};

  // The readiness probe of a learner. The action `learner` requires it.
  Step learner_ready = {};

  // While clients are held, they send nothing and accept no reply. The action `force-new-cluster` requires all three.
  std::function<void(bool are_held)> hold_clients = {};
  // Succeeds if the node has applied everything that was committed before the call.
  Step catch_up = {};
  // Tells the system that the node should now be its only member.
  Step forced_new_cluster = {};
};

}  // namespace faultline::live
