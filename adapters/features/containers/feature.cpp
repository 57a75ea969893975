#include "feature.hpp"

#include <fmt/format.h>
#include <faultline/live/containers.hpp>

#include "adapters/configure/supplies.hpp"

namespace faultline::cli {
namespace {

namespace containers = live::containers;

Result<containers::ContainerOptions> containers_of(const Request& asked, const systems::Description& system) {
  const systems::NodeDescription& node = system.node;
  containers::ContainerOptions options{.runtime = node.runtime, .compose = node.compose};
  if (asked.compose.is_given()) options.compose = std::filesystem::absolute(asked.compose());
  options.compose = options.compose.lexically_normal();
  auto numbers = node.port_numbers;
  if (options.compose.empty()) {
    std::set<std::string> seen;  // without {index} it is one
    for (std::size_t n = 1; n <= asked.nodes() && seen.insert(container_of(system, n)).second; ++n)
      options.nodes.push_back({fmt::format("n{}", n), container_of(system, n)});
  } else {
    const auto services = containers::node_services(
        options.compose, asked.nodes_of.is_given() ? asked.nodes_of() : node.services, node.runtime);
    if (!services) return services.error();
    options.nodes = containers::nodes_of(services.value().nodes, /*guess_ports=*/!numbers.contains("client"));
  }
  if (auto set = containers::set_client_ports(options.nodes, node.client_ports); !set) return set.error();
  if (std::ranges::count(options.nodes, 0, &containers::ContainerNode::client_port) == 0) numbers.emplace("client", 0);
  numbers.emplace("peer", 0);  // cuts go by address
  for (const std::string& port : node.ports) {
    if (!numbers.contains(port))
      return Error::bad_input(
          fmt::format("{}: the port '{}' of the containers is not known", system.file.string(), port),
          fmt::format("add [node] ports = {{ {} = 8080 }}", port));
    options.ports.push_back(numbers[port]);
  }
  return options;
}

Result<PlacedNodes> place_in_containers(const Request& asked, const TestedSystem& system, const Schedule* /*schedule*/,
                                        Progress& /*console*/) {
  const auto found = containers_of(asked, *system.description);
  if (!found) return found.error();
  const std::size_t count = found.value().nodes.size();
  if (asked.nodes.is_given() && asked.nodes() != count)
    return Error::bad_input(fmt::format("--nodes {}: there are {} containers", asked.nodes(), count), "remove --nodes");
  if (asked.network() == "proxy")
    return Error::bad_input("--network proxy: containers have a network of their own", "remove it");
  runner::Placement placement{.name = "containers",
                              .has_own_network = true,
                              .can_supervise_disks = false,
                              .exists_once = found.value().compose.empty()};
  for (const auto& node : found.value().nodes) placement.nodes.push_back(node.name);
  placement.make_machines = [found = found.value()](const live::TargetOptions& run) {
    containers::ContainerOptions options = found;
    options.run_directory = run.run_directory;
    options.images = run.disks.images;
    return containers::make_machines(std::move(options));
  };
  const auto compose = asked.compose.is_given() ? asked.compose.with(found.value().compose) : asked.compose;
  return PlacedNodes{.placement = placement, .count = count, .options = {compose, asked.nodes_of}};
}

}  // namespace

Feature containers_feature() {
  return {.name = "containers", .supplies = std::make_shared<Supplies>(Supplies{.place = place_in_containers})};
}

}  // namespace faultline::cli
