// Remote nodes for a LocalCluster, reached by ssh: see Machines for what that is, inventory.hpp for how nodes are described.
//
// On each node works a *keeper*, a process of the uploaded faultline-agent: it owns daemon and faults there, and undoes them when it has not
// heard of the harness for the time to live. Where a node cannot be reached after 5 tries it is lost: calls about it fail, naming it.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <faultline/live/cluster_target.hpp>
#include <faultline/live/inventory.hpp>
#include <faultline/live/leftovers.hpp>

namespace faultline::live::remote {

// How the members of a running cluster are reached if they are in containers or pods.
struct Via {
  std::string runtime;  // "docker", "podman" or "kubectl"; empty: they are reached by ssh
  std::string image;    // of the sidecars; empty: chosen for each
  // These are for kubectl. The last two are needed only where the pod does not show them.
  std::string context, name_space, container;
  std::uint16_t port = 0;
};

struct RemoteOptions {
  Inventory inventory;
  std::string target;                // whose table of the inventory counts: "etcd"
  std::vector<std::string> uploads;  // files here; a command that names one gets the copy on its node
  std::filesystem::path agent;       // the faultline-agent to upload; empty: the one beside this program
  // What is worth telling: what earlier runs had left on the nodes. Called in the thread that opens.
  std::function<void(const std::string&)> note;
  std::string program;         // what is started unless the inventory says otherwise
  std::size_t more_ports = 0;  // see NetworkNeeds
  // The nodes are members of a running cluster: their addresses are no ssh aliases, and any login but root uses sudo.
  bool are_members = false;
  OnReached on_reached = {};
  Via via = {};
};

std::shared_ptr<Machines> make_machines(RemoteOptions options);

// Host by host, what a run would execute and touch. No host is asked.
std::string plan_of(const RemoteOptions& options);
// Whether all hosts have had a run of this plan. Changes nothing there.
Result<bool> has_run_before(const RemoteOptions& options);
// Heals, and removes all that runs keep on the hosts; what was done.
Result<std::vector<std::string>> uninstall(const RemoteOptions& options);

// A HealNode for heal_leftovers().
Result<std::vector<std::string>> heal_node(const std::string& run_id, const std::string& node,
                                           const std::string& connection);

// What works on a node, tried.
struct NodeAbility {
  std::string node, name, state, enables, remedy;  // state: ok, degraded, missing
};
// Also heals what dead runs left on the nodes; `healed` are lines about that.
struct NodeReport {
  std::vector<NodeAbility> abilities;
  std::vector<std::string> healed;
};
NodeReport examine(const RemoteOptions& options);

}  // namespace faultline::live::remote
