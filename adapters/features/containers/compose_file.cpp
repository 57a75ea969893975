// The nodes of a Compose project, and their client ports.
#include <fmt/ranges.h>

#include <algorithm>

#include <faultline/live/containers.hpp>
#include <faultline/text.hpp>

#include "compose_config.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"

namespace faultline::live::containers {
namespace {

// Nodes may run different versions of one image, or be built with different arguments.
std::string origin_of(const Json& config) {
  if (!config.contains("image")) {
    const Json& build = field(config, "build");
    return scalar_text(field(build, "context")) + " " + scalar_text(field(build, "dockerfile"));
  }
  const std::string image = scalar_text(config["image"]);
  return image.substr(0, image.find_first_of(":@", image.substr(0, image.find('@')).rfind('/') + 1));
}

std::string without_digits(std::string name) {
  std::erase_if(name, [](unsigned char c) { return std::isdigit(c) != 0; });
  return name;
}

// Compose has no word for a service that runs once. One that names no port and has no numbered siblings is taken for
// such a service if its name, its own tag, its restart policy or its dependencies say so.
bool seems_to_run_once(const std::string& name, const Json& services) {
  const Json& config = services[name];
  std::size_t awaited = 0;
  bool others_restart = false, shares_tag = false, others_name_ports = false;
  for (const auto& entry : services.items()) {
    const Json& other = entry.value();
    if (entry.key() == name || origin_of(other) != origin_of(config)) continue;
    if (without_digits(entry.key()) == without_digits(name)) return false;
    shares_tag = shares_tag || field(other, "image") == field(config, "image");
    others_name_ports = others_name_ports || other.contains("ports") || other.contains("expose");
    awaited += field(config, "depends_on").contains(entry.key()) ? 1 : 0;
    others_restart =
        others_restart || field(other, "restart") == "always" || field(other, "restart") == "unless-stopped";
  }
  if (others_name_ports && !shares_tag) return true;
  std::string spaced = without_digits(name);
  std::ranges::replace_if(spaced, [](char c) { return c == '-' || c == '_' || c == '.'; }, ' ');
  const auto is_named = [&](const char* word) { return std::ranges::count(split(spaced, ' '), word) > 0; };
  constexpr std::array words{"init", "setup", "join", "migrate", "test", "tests", "client", "cli", "bench"};
  const std::string restart = scalar_text(field(config, "restart"));
  const bool stays_down = restart == "no" || restart == "false" || restart.starts_with("on-failure");
  return std::ranges::any_of(words, is_named) || (stays_down && others_restart) ||
         (awaited >= 3 || (awaited == 2 && stays_down));
}

Service service_of(const std::string& name, const Json& services) {
  const Json& config = services[name];
  Service service{.name = name, .image = origin_of(config)};
  service.replicas = leading_number<std::size_t>(scalar_text(field(field(config, "deploy"), "replicas")))
                         .value_or(leading_number<std::size_t>(scalar_text(field(config, "scale"))).value_or(1));
  for (const char* list : {"ports", "expose"}) {
    for (const Json& entry : field(config, list)) {
      // "127.0.0.1:8080:80/tcp", or {target: 80, protocol: tcp}
      const std::string text = scalar_text(entry.is_object() ? field(entry, "target") : entry);
      const auto port = leading_number<std::uint16_t>(text.substr(text.rfind(':') + 1)).value_or(0);
      const bool is_udp = text.ends_with("/udp") || field(entry, "protocol") == "udp";
      if (port != 0 && !is_udp && std::ranges::count(service.ports, port) == 0) service.ports.push_back(port);
    }
  }
  service.is_job = std::any_of(services.begin(), services.end(), [&](const Json& other) {
    return field(field(field(other, "depends_on"), name), "condition") == "service_completed_successfully";
  });
  if (service.ports.empty() && service.replicas == 1 && seems_to_run_once(name, services)) service.is_job = true;
  return service;
}

Result<std::vector<Service>> read_services(const std::filesystem::path& file, const std::string& runtime) {
  const auto config = compose_config(file, "faultline", /*ask_docker=*/runtime != "podman");
  if (!config) return config.error();
  const Json& all = config.value()["services"];
  std::vector<Service> services;
  for (const auto& entry : all.items()) services.push_back(service_of(entry.key(), all));
  constexpr std::size_t most_replicas = 100;
  std::erase_if(services,
                [](const Service& service) { return service.replicas == 0 || service.replicas > most_replicas; });
  if (services.empty())
    return Error::bad_input(file.string() + ": error: it has no service of 1 to 100 replicas",
                            "name a Compose file, and its profiles in COMPOSE_PROFILES");
  return services;
}

// Nothing: two images are equally common.
std::optional<std::string> commonest_image(const std::vector<Service>& services) {
  std::map<std::string, std::size_t> containers;
  for (const Service& service : services) containers[service.image] += service.is_job ? 0 : service.replicas;
  const auto count = [](const auto& group) { return group.second; };
  const auto most = std::ranges::max_element(containers, {}, count);
  return std::ranges::count(containers, most->second, count) == 1 ? std::optional(most->first) : std::nullopt;
}

// Nodes that start with different ports share a host in some setups, and each has its own. Otherwise a port that only
// some nodes name, such as a dashboard, loses against one that all name. A node that names none is like the first.
void guess_client_ports(std::vector<Service>& nodes) {
  const auto first = std::ranges::find_if(nodes, [](const Service& node) { return !node.ports.empty(); });
  if (first == nodes.end()) return;
  const auto has_it = [](const Service& node, std::uint16_t port) {
    return node.ports.empty() || std::ranges::count(node.ports, port) > 0;
  };
  const auto common = std::ranges::find_if(first->ports, [&](std::uint16_t port) {
    return std::ranges::all_of(nodes, [&](const Service& node) { return has_it(node, port); });
  });
  const bool have_their_own = std::ranges::all_of(nodes, [&](const Service& node) {
    return !node.ports.empty() &&
           std::ranges::count_if(nodes, [&](const Service& other) { return has_it(other, node.ports[0]); }) == 1;
  });
  for (Service& node : nodes) {
    const Service& model = node.ports.empty() ? *first : node;
    node.client_port = have_their_own || common == first->ports.end() ? model.ports.front() : *common;
  }
}

}  // namespace

Result<NodeServices> node_services(const std::filesystem::path& file, const std::vector<std::string>& named,
                                   const std::string& runtime) {
  const auto services = read_services(file, runtime);
  if (!services) return services.error();
  std::vector<std::string> names;
  for (const Service& service : services.value()) names.push_back(service.name);
  for (const std::string& name : named) {
    if (std::ranges::count(names, name) > 0) continue;
    return Error::bad_input(fmt::format("{} has no service '{}'", file.string(), escape_controls(name)),
                            fmt::format("it has: {}; COMPOSE_PROFILES enables more", fmt::join(names, ", ")));
  }
  const auto image = commonest_image(services.value());
  NodeServices chosen;
  for (const Service& service : services.value()) {
    const bool is_node =
        named.empty() ? service.image == image && !service.is_job : std::ranges::count(named, service.name) > 0;
    is_node ? chosen.nodes.push_back(service) : chosen.others.push_back(service.name);
    if (!is_node && service.is_job && service.image == image) chosen.jobs.push_back(service.name);
  }
  if (chosen.nodes.empty())
    return Error::bad_input(file.string() + " does not show which services are the nodes",
                            fmt::format("name them with --nodes-of; it has: {}", fmt::join(names, ", ")));
  guess_client_ports(chosen.nodes);
  return chosen;
}

std::vector<ContainerNode> nodes_of(const std::vector<Service>& services, bool guess_ports) {
  std::vector<ContainerNode> nodes;
  for (const Service& service : services) {
    for (std::size_t i = 0; i < service.replicas; ++i)
      nodes.push_back({service.replicas == 1 ? service.name : fmt::format("{}-{}", service.name, i + 1), service.name,
                       i, guess_ports ? service.client_port : std::uint16_t(0)});
  }
  return nodes;
}

Result<void> set_client_ports(std::vector<ContainerNode>& nodes, const std::map<std::string, std::uint16_t>& ports) {
  std::vector<std::string> names;
  for (const ContainerNode& node : nodes) names.push_back(node.name);
  for (const auto& [name, port] : ports) {
    bool is_known = false;
    for (ContainerNode& node : nodes) {
      if (node.name != name && node.source != name) continue;
      node.client_port = port;
      is_known = true;
    }
    if (!is_known)
      return Error::bad_input(fmt::format("[node] client-ports names '{}', which is not a node", escape_controls(name)),
                              fmt::format("the nodes are: {}", fmt::join(names, ", ")));
  }
  return {};
}

}  // namespace faultline::live::containers
