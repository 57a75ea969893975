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

// Nothing for an anonymous volume or a tmpfs.
std::optional<ServiceMount> mount_of(const Json& entry) {
  const auto parts = split(scalar_text(entry), ':');
  if (parts.size() > 1) {
    const bool is_read_only = parts.size() > 2 && std::ranges::contains(split(parts[2], ','), "ro");
    return ServiceMount{parts[0], parts[0].find_first_of("/~") == 0, is_read_only};
  }
  if (!entry.contains("source")) return std::nullopt;
  return ServiceMount{scalar_text(entry["source"]), field(entry, "type") == "bind", field(entry, "read_only") == true};
}

std::vector<ServiceMount> mounts_of(const Json& service) {
  std::vector<ServiceMount> mounts;
  for (const Json& entry : field(service, "volumes")) {
    if (const auto mount = mount_of(entry)) mounts.push_back(*mount);
  }
  return mounts;
}

Error shared_storage(const std::string& what, const std::string& why) {
  return Error::environment(
      fmt::format("a copy of the project would write to {}, which it cannot replace: {}", what, why),
      "use a plain volume, mount it with `:ro`, or bring the project up to test it as it is");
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

ComposeCopy::ComposeCopy(Json config, const std::string& project, bool for_podman_compose)
    : config_(std::move(config)) {
  config_.erase("name");
  for (const auto& entry : config_["services"].items()) {
    entry.value().erase("ports");
    entry.value().erase("profiles");
    drop_container_name(entry.key(), entry.value(), for_podman_compose);
  }
  name_built_images(config_["services"], project);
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

// Compose creates a volume that is not external if it is missing, so the project can start with an empty one.
Result<void> ComposeCopy::separate_volume(const std::string& volume) {
  const Json& entry = field(field(config_, "volumes"), volume);
  const bool is_in_memory = field(field(entry, "driver_opts"), "type") == "tmpfs";
  if (is_external(entry)) return shared_storage("the volume " + volume, "it is external");
  if (const std::string why = foreign_storage(volume); !why.empty() && !is_in_memory)
    return shared_storage("the volume " + volume, why);
  if (entry.contains("name")) config_["volumes"][volume].erase("name");
  return {};
}

Result<bool> ComposeCopy::separate_storage(const std::filesystem::path& scratch) {
  MountCopies copies(scratch);
  for (const Json& service : config_["services"]) {
    for (const Json& entry : field(service, "volumes_from")) {
      const std::string lender = scalar_text(entry);
      if (lender.starts_with("container:") && !lender.ends_with(":ro"))
        return shared_storage("the volumes of " + lender, "that is outside the project");
    }
    for (const ServiceMount& mount : mounts_of(service)) {
      if (mount.is_bind) copies.add(mount.source, mount.is_read_only);
      if (mount.is_bind || mount.is_read_only) continue;
      if (auto own = separate_volume(mount.source); !own) return own.error();
    }
  }
  for (Json& service : config_["services"]) {
    if (!service.contains("volumes")) continue;
    for (Json& entry : service["volumes"]) {
      const auto mount = mount_of(entry);
      if (!mount || !mount->is_bind) continue;
      Json& text = entry.is_object() ? entry["source"] : entry;
      text = copies.place_of(mount->source) + scalar_text(text).substr(mount->source.size());
    }
  }
  if (auto made = copies.make(); !made) return made.error();
  return copies.has_files();
}

// A volume that several nodes share, such as one with certificates, is no node's disk and keeps its power.
Result<void> ComposeCopy::check_power_can_be_cut(const std::vector<ContainerNode>& nodes) const {
  const auto is_node = [&](const std::string& service) {
    return std::ranges::count(nodes, service, &ContainerNode::source) > 0;
  };
  for (const ContainerNode& node : nodes) {
    for (const ServiceMount& mount : mounts_of(field(config_["services"], node.source))) {
      if (mount.is_bind || mount.is_read_only) continue;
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
