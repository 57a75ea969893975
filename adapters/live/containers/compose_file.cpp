// What has to be known of a Compose file before anything starts. The rest of it is for the Compose tool.
#include <fmt/ranges.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <charconv>

#include <faultline/live/containers.hpp>
#include <faultline/text.hpp>

namespace faultline::live::containers {
namespace {

// Also through merge keys (`<<: *defaults`), by which nodes share their settings. Null if it is not there.
YAML::Node member(const YAML::Node& node, const char* name, int depth = 0) {
  constexpr int deepest = 8;
  if (!node || depth > deepest) return {};
  if (node.IsMap()) return node[name] ? node[name] : member(node["<<"], name, depth + 1);
  for (const YAML::Node& merged : node) {
    if (const YAML::Node found = member(merged, name, depth + 1); !found.IsNull()) return found;
  }
  return {};
}

Service service_of(const std::string& name, const YAML::Node& node) {
  const YAML::Node image = member(node, "image");
  Service service{.name = name, .image = YAML::Dump(image.IsNull() ? member(node, "build") : image)};
  service.replicas =
      member(member(node, "deploy"), "replicas").as<std::size_t>(member(node, "scale").as<std::size_t>(1));
  for (const char* list : {"ports", "expose"}) {
    for (const YAML::Node& entry : member(node, list)) {
      // "127.0.0.1:8080:80/tcp", or {target: 80}
      const auto text = (entry.IsMap() ? member(entry, "target") : entry).as<std::string>("");
      std::uint16_t port = 0;
      std::from_chars(text.data() + (text.rfind(':') + 1), text.data() + text.size(), port);
      if (port != 0) service.ports.push_back(port);
    }
  }
  return service;
}

Result<std::vector<Service>> read_services(const std::filesystem::path& file) {
  std::vector<Service> services;
  try {
    for (const auto& entry : member(YAML::LoadFile(file), "services"))
      services.push_back(service_of(entry.first.as<std::string>(), entry.second));
  } catch (const YAML::ParserException& error) {
    return Error::bad_input(
        fmt::format("{}:{}:{}: error: {}", file.string(), error.mark.line + 1, error.mark.column + 1, error.msg));
  } catch (const std::exception&) {
    return Error::bad_input(file.string() + ": error: it cannot be read as a Compose file",
                            "check its path, and that `services` is a map");
  }
  constexpr std::size_t most_replicas = 100;
  std::erase_if(services,
                [](const Service& service) { return service.replicas == 0 || service.replicas > most_replicas; });
  if (services.empty())
    return Error::bad_input(file.string() + ": error: it has no service of 1 to 100 replicas", "name a Compose file");
  return services;
}

}  // namespace

Result<std::vector<Service>> node_services(const std::filesystem::path& file, const std::vector<std::string>& named) {
  auto read = read_services(file);
  if (!read) return read;
  std::vector<Service>& services = read.value();
  std::map<std::string, std::size_t> by_image;
  std::vector<std::string> names;
  std::string commonest = services.front().image;
  for (const Service& service : services) {
    names.push_back(service.name);
    by_image[service.image] += service.replicas;
    if (by_image[service.image] > by_image[commonest]) commonest = service.image;
  }
  for (const std::string& name : named) {
    if (std::ranges::count(names, name) > 0) continue;
    return Error::bad_input(fmt::format("{} has no service '{}'", file.string(), escape_controls(name)),
                            fmt::format("it has: {}", fmt::join(names, ", ")));
  }
  const auto ties =
      std::ranges::count_if(by_image, [&](const auto& group) { return group.second == by_image[commonest]; });
  if (named.empty() && ties > 1)
    return Error::bad_input(file.string() + " does not show which services are the nodes",
                            fmt::format("name them with --nodes-of; it has: {}", fmt::join(names, ", ")));
  std::erase_if(services, [&](const Service& service) {
    return named.empty() ? service.image != commonest : std::ranges::count(named, service.name) == 0;
  });
  return read;
}

std::vector<ContainerNode> nodes_of(const std::vector<Service>& services) {
  std::vector<ContainerNode> nodes;
  for (const Service& service : services) {
    for (std::size_t i = 0; i < service.replicas; ++i)
      nodes.push_back(
          {service.replicas == 1 ? service.name : fmt::format("{}-{}", service.name, i + 1), service.name, i});
  }
  return nodes;
}

}  // namespace faultline::live::containers
