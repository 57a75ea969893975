#include "feature.hpp"

#include <fmt/format.h>
#include <faultline/live/containers.hpp>

#include "adapters/cli/run/feature_hooks.hpp"

namespace faultline::cli {
namespace {

namespace containers = live::containers;

Result<containers::ContainerOptions> containers_of(const Settings& settings, const systems::Description& system) {
  const systems::NodeDescription& node = system.node;
  containers::ContainerOptions options{.runtime = node.runtime, .compose = node.compose};
  if (settings.given("compose")) options.compose = std::filesystem::absolute(settings.text("compose"));
  options.compose = options.compose.lexically_normal();
  auto numbers = node.port_numbers;
  if (options.compose.empty()) {
    std::set<std::string> seen;  // without {index} it is one
    for (std::size_t n = 1; n <= settings.number("nodes") && seen.insert(container_of(system, n)).second; ++n)
      options.nodes.push_back({fmt::format("n{}", n), container_of(system, n)});
  } else {
    const auto services = containers::node_services(
        options.compose, settings.given("nodes-of") ? settings.list("nodes-of") : node.services, node.runtime);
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

struct ContainerHooks final : FeatureHooks {
  Result<void> place_nodes(const Settings& settings, Described& described) const override {
    const auto found = containers_of(settings, described.system);
    if (!found) return found.error();
    runner::Placement& placement = described.placement;
    placement = {.name = "containers",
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
    return {};
  }

  Result<void> settle_target(Settings& settings, const Described* described) const override {
    if (described == nullptr || described->placement.is_default()) return {};
    const std::size_t nodes = described->placement.nodes.size();
    if (settings.given("nodes") && settings.number("nodes") != nodes)
      return Error::bad_input(fmt::format("--nodes {}: there are {} containers", settings.number("nodes"), nodes),
                              "remove --nodes");
    if (settings.text("network") == "proxy")
      return Error::bad_input("--network proxy: containers have a network of their own", "remove it");
    settings.set("nodes", std::to_string(nodes));
    if (settings.given("compose"))
      settings.set("compose", std::filesystem::absolute(settings.text("compose")).lexically_normal());
    if (std::ranges::count(settings.list("nemesis"), "power") > 0)
      settings.set_nemesis_parameter("power.mechanism", "image");
    return {};
  }
};

}  // namespace

Feature containers_feature() { return {.name = "containers", .hooks = std::make_shared<ContainerHooks>()}; }

}  // namespace faultline::cli
