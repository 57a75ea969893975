// A described system as a Target, and what `faultline doctor` finds out about it. Thread rules and errors: see Target.
//
// set_up() ends once an operation has succeeded. A client that breaks the protocol ends the run, as a lost machine does.
#pragma once

#include <faultline/live/cluster_target.hpp>
#include <faultline/systems/description.hpp>

namespace faultline::systems {

// REQUIRES: the description has `start`, or options.machines know how nodes start.
std::unique_ptr<live::Target> make_target(Description system, live::TargetOptions options,
                                          const WorkloadInfo& workload);

struct Finding {
  enum class State : std::uint8_t { ok, degraded, wrong };
  State state = State::ok;
  std::string name, what, remedy;
};
// Each REQUIRES a target of this header that is set up, and a thread in its client network. The first does operations of each kind and
// plays the usual mistakes of clients; the second kills a node, cuts one off and looks for the leader.
std::vector<Finding> examine_client(live::Target& target);
// Returns once a write has been acknowledged, or the time for that is over.
void make_one_write(live::Target& target);
// Performs the operations of a model program on a new object, one after the other. The error: one got no usable answer.
Result<History> perform_in_order(live::Target& target, const std::vector<Event>& invocations);
std::vector<Finding> examine_nodes(live::Target& target, bool can_cut);
// The same REQUIRES. Each injects the fault into the first node, and returns why it does not work, if it does not. A power
// loss needs supervised disks.
std::optional<Finding> try_clock(live::Target& target);
std::optional<Finding> try_power_loss(live::Target& target);

}  // namespace faultline::systems
