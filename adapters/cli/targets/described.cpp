#include "described.hpp"

#include <faultline/nemesis.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "options/units.hpp"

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

Result<void> settle_workload(Settings& settings, const systems::Description& system) {
  std::vector<std::string> known;
  for (const WorkloadInfo& workload : system.workloads) known.emplace_back(workload.name);
  if (!settings.given("workload")) settings.set("workload", known.front());
  const std::string name = settings.text("workload");
  if (std::ranges::count(known, name) > 0) return {};
  return Error::bad_input(fmt::format("--workload {}: {} has only {}", name, system.file.string(), join(known, ", ")),
                          fmt::format("it needs a client that knows {}, and `{} = {{}}` under [workloads]",
                                      join(split(find_workload(name).value().functions, '|'), ", "), name));
}

Result<void> settle_containers(Settings& settings, const containers::ContainerOptions& options) {
  if (settings.given("nodes") && settings.number("nodes") != options.nodes.size())
    return Error::bad_input(
        fmt::format("--nodes {}: there are {} containers", settings.number("nodes"), options.nodes.size()),
        "leave --nodes out");
  if (settings.text("network") == "proxy")
    return Error::bad_input("--network proxy: containers have a network of their own", "leave it out");
  settings.set("nodes", std::to_string(options.nodes.size()));
  if (settings.given("compose")) settings.set("compose", options.compose);
  if (std::ranges::count(settings.list("nemesis"), "power") > 0)
    settings.set_nemesis_parameter("power.mechanism", "image");
  return {};
}

}  // namespace

Result<std::optional<Described>> described_by(const Settings& settings) {
  const bool asks_for_containers = settings.given("compose") || settings.given("nodes-of");
  if (!settings.given("system")) {
    if (!asks_for_containers) return std::optional<Described>();
    return Error::bad_input("--compose and --nodes-of need --system, which describes the client",
                            "`faultline init NAME --from FILE` writes one");
  }
  auto system = systems::read_description(settings.text("system"));
  if (!system) return system.error();
  Described described{.system = std::move(system).value()};
  const systems::NodeDescription& node = described.system.node;
  const bool is_elsewhere = settings.given("endpoints") || settings.given("inventory");
  if (asks_for_containers && (is_elsewhere || !node.versions.empty()))
    return Error::bad_input("--compose and --nodes-of go without --endpoints, --inventory and [node] start",
                            "say once where the nodes come from");
  if (is_elsewhere || !node.versions.empty()) return std::optional(std::move(described));
  if (!settings.given("compose") && node.compose.empty() && node.container.empty())
    return Error::bad_input(described.system.file.string() + " does not say how a node starts",
                            R"(add [node] start = ["./server", "--listen={client}"], or use --endpoints or --compose)");
  auto options = containers_of(settings, described.system);
  if (!options) return options.error();
  described.containers = std::move(options).value();
  return std::optional(std::move(described));
}

Result<void> settle_described(Settings& settings, const Described& described) {
  const systems::Description& system = described.system;
  settings.set("system", system.file);
  for (const char* option : {"target", "binary", "upgrade-to", "user", "password-file"}) {
    if (settings.given(option))
      return Error::bad_input(fmt::format("--{} is for built-in targets", option),
                              "with --system the description says that");
  }
  for (const std::string& name : settings.list("nemesis")) {
    const auto package = find_package(name);
    if (const auto lines = package ? lines_for(system, package.value()->kind) : std::nullopt)
      return Error::bad_input(fmt::format("--nemesis {}: {} does not say how", name, system.file.string()),
                              "add " + *lines);
  }
  if (settings.given("endpoints")) settings.set("nodes", std::to_string(settings.list("endpoints").size()));
  if (auto settled = settle_workload(settings, system); !settled) return settled;
  return described.containers ? settle_containers(settings, *described.containers) : Result<void>();
}

std::string name_of_target(const Settings& settings) {
  if (!settings.given("system")) return settings.text(settings.given("endpoints") ? "endpoints" : "target");
  const auto system = systems::read_description(settings.text("system"));
  return system ? system.value().name : settings.text("system");  // of an old run it may be gone
}

}  // namespace faultline::cli
