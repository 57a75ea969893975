#include "compose_copy.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"

namespace faultline::live::containers {
namespace {

struct ServiceMount {
  std::string source;  // a path, or the key of a volume
  bool is_bind = false, is_read_only = false;
};

// Anonymous volumes and tmpfs are left out.
std::vector<ServiceMount> mounts_of(const Json& service) {
  std::vector<ServiceMount> mounts;
  for (const Json& entry : field(service, "volumes")) {
    const auto parts = split(scalar_text(entry), ':');
    if (parts.size() > 1) {
      mounts.push_back({parts[0], parts[0].find_first_of("/~") == 0,
                        parts.size() > 2 && std::ranges::count(split(parts[2], ','), "ro") > 0});
    } else if (entry.contains("source")) {
      mounts.push_back(
          {scalar_text(entry["source"]), field(entry, "type") == "bind", field(entry, "read_only") == true});
    }
  }
  return mounts;
}

// The services that mount the volume, by themselves or by `volumes_from`.
std::vector<std::string> users_of(const std::string& volume, const Json& services) {
  const auto mounts_it = [&](const Json& service) {
    return std::ranges::count(mounts_of(service), volume, &ServiceMount::source) > 0;
  };
  std::vector<std::string> users;
  for (const auto& [name, service] : services.items()) {
    bool is_user = mounts_it(service);
    for (const Json& lender : field(service, "volumes_from")) {
      for (const std::string& part : split(scalar_text(lender), ':'))
        is_user = is_user || mounts_it(field(services, part));
    }
    if (is_user) users.push_back(name);
  }
  return users;
}

bool is_external(const Json& entry) { return entry.contains("external") && entry["external"] != false; }

void name_built_images(Json& services, const std::string& project) {
  std::map<std::string, std::string> renamed;
  std::size_t count = 0;
  for (Json& service : services) {
    if (!service.contains("build")) continue;
    const std::string image = fmt::format("{}_{}", project, ++count);
    if (service.contains("image")) renamed[scalar_text(service["image"])] = image;
    service["image"] = image;
    if (service["build"].is_object()) service["build"].erase("tags");
    service.erase("pull_policy");
  }
  for (Json& service : services) {
    if (const auto built = renamed.find(scalar_text(field(service, "image"))); built != renamed.end())
      service["image"] = built->second;
  }
}

}  // namespace

ComposeCopy::ComposeCopy(Json config, std::string project, bool for_podman_compose)
    : config_(std::move(config)), project_(std::move(project)) {
  config_.erase("name");
  for (const auto& entry : config_["services"].items()) {
    entry.value().erase("ports");
    entry.value().erase("profiles");
    drop_container_name(entry.key(), entry.value(), for_podman_compose);
  }
  name_built_images(config_["services"], project_);
  if (!config_.contains("networks")) return;
  for (Json& network : config_["networks"]) {
    if (network.is_object() && !is_external(network)) network.erase("name");
  }
}

void ComposeCopy::drop_container_name(const std::string& name, Json& service, bool for_podman_compose) {
  const std::string alias = scalar_text(field(service, "container_name"));
  service.erase("container_name");
  if (alias.empty() || alias == name || service.contains("network_mode")) return;
  aliases_[name] = alias;
  if (field(service, "networks").empty()) {
    if (for_podman_compose) return;
    service["networks"]["default"] = nullptr;
    config_["networks"].emplace("default", nullptr);
  }
  for (Json& network : service["networks"]) {
    if (network.is_object() || (network.is_null() && !for_podman_compose)) network["aliases"].push_back(alias);
  }
}

std::string ComposeCopy::text() const { return config_.dump(1, ' ', false, Json::error_handler_t::replace); }

std::string ComposeCopy::foreign_storage(const std::string& volume) const {
  const Json& entry = field(field(config_, "volumes"), volume);
  if (!field(entry, "driver_opts").empty()) return "it has driver options";
  return entry.contains("driver") && entry["driver"] != "local" ? "its driver is not `local`" : "";
}

bool ComposeCopy::is_shared_with_user(const std::string& volume) const {
  const Json& entry = field(field(config_, "volumes"), volume);
  return is_external(entry) || (entry.contains("name") && !scalar_text(entry["name"]).starts_with(project_ + "_"));
}

bool ComposeCopy::keeps_data() const {
  const auto outlives = [&](const ServiceMount& mount) {
    if (mount.is_read_only) return false;
    if (!mount.is_bind) return is_shared_with_user(mount.source) || !foreign_storage(mount.source).empty();
    // A single file is configuration, and the runtime creates a source that is missing as a directory.
    std::error_code unseen;
    return !std::filesystem::exists(mount.source, unseen) || std::filesystem::is_directory(mount.source, unseen);
  };
  const Json& services = config_["services"];
  return std::any_of(services.begin(), services.end(),
                     [&](const Json& service) { return std::ranges::any_of(mounts_of(service), outlives); });
}

// A volume that several nodes share, such as one with certificates, is no node's disk and keeps its power.
Result<void> ComposeCopy::check_power_can_be_cut(const std::vector<ContainerNode>& nodes) const {
  const auto is_node = [&](const std::string& service) {
    return std::ranges::count(nodes, service, &ContainerNode::source) > 0;
  };
  for (const ContainerNode& node : nodes) {
    for (const ServiceMount& mount : mounts_of(field(config_["services"], node.source))) {
      if (mount.is_bind || mount.is_read_only || is_shared_with_user(mount.source)) continue;
      const auto users = users_of(mount.source, config_["services"]);
      if (std::ranges::count_if(users, is_node) > 1) continue;
      if (const std::string why = foreign_storage(mount.source); !why.empty())
        return power_refused(node.name, mount.source, why);
      if (const auto other = std::ranges::find_if_not(users, is_node); other != users.end())
        return power_refused(node.name, mount.source, fmt::format("the service {} uses it, too", *other));
    }
  }
  return {};
}

Error power_refused(const NodeName& node, const std::string& volume, const std::string& why) {
  return Error::environment(fmt::format("refusing a power fault on the volume {} of node {}: {}", volume, node, why),
                            "give each node a plain volume that no other service uses, or remove `power`");
}

}  // namespace faultline::live::containers
