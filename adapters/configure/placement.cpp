// The stage that finds where the nodes are. Only here do options choose that; the later stages ask the Placement.
#include <faultline/live/local_cluster.hpp>
#include <faultline/nemesis.hpp>

#include <unistd.h>

#include "supplies.hpp"

namespace faultline::cli {

Result<PlacedNodes> place_nodes(const Request& asked, const TestedSystem& system, const Schedule* schedule,
                                Progress& console) {
  if (asked.endpoints.is_given() || asked.inventory.is_given())
    return supplies_of("deployment").place(asked, system, schedule, console);
  if (!system.description || !system.description->node.versions.empty()) return PlacedNodes();
  const systems::NodeDescription& node = system.description->node;
  if (!asked.compose.is_given() && node.compose.empty() && node.container.empty())
    return Error::bad_input(system.description->file.string() + " does not say how a node starts",
                            R"(add [node] start = ["./server", "--listen={client}"], or use --endpoints or --compose)");
  if (auto present = require_feature("containers"); !present) return present.error();
  return supplies_of("containers").place(asked, system, schedule, console);
}

PlacedNodes running_cluster() {
  return {.placement = {.name = "--endpoints",
                        .is_this_machine = false,
                        .is_supervised = false,
                        .has_own_network = true,
                        .exists_once = true},
          .injected_by = runner::InjectedBy::outsider};
}

bool can_cut_links(const runner::RunConfig& config) {
  const runner::SystemConfig& system = config.system;
  if (!system.description || system.description->node.takes_proxy || !system.placement.is_default()) return true;
  if (system.network != live::NetworkKind::automatic) return system.network == live::NetworkKind::namespaces;
  static const bool has_namespaces = live::namespaces_work().ok();
  if (has_namespaces || config.is_deterministic) return true;
  return ::geteuid() != 0 && systems::may_leave_loopback(*system.description) && live::user_namespace_works();
}

Error lack_of_namespaces() {
  return Error::environment("this machine cannot create network namespaces, and the nodes bypass the fault proxy",
                            "run as root, in a container with --privileged, or route the peers through the proxy");
}

bool is_on_links(const std::string& name) {
  const auto package = find_package(name);
  return package && (package.value()->kind == "partition" || live::is_traffic_fault(package.value()->kind));
}

}  // namespace faultline::cli
