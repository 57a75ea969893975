// ComposeCopy: a Compose project, rewritten so that it can run beside the user's own and beside other copies.
//
// It has no `container_name`, no published ports and no named networks. Images that it builds are named after the
// project, so each copy builds them anew and the user's tags stay. It shares only the storage that none of
// its services can write to.
#pragma once

#include <map>

#include <faultline/live/containers.hpp>

#include "compose_config.hpp"
#include "mount_copies.hpp"

namespace faultline::live::containers {

class ComposeCopy {
 public:
  // `config`: see compose_config(), for this project name. Old versions of podman-compose fail on a network with
  // settings, so `for_podman_compose` writes an alias only where the file has such settings already.
  ComposeCopy(Json config, const std::string& project, bool for_podman_compose);

  // As a Compose file.
  [[nodiscard]] std::string text() const;
  // By service: its former `container_name`, by which its peers may know it. It must become a network alias.
  [[nodiscard]] const std::map<std::string, std::string>& aliases() const { return aliases_; }
  // Gives the copy volumes of its own, and copies of its bind mounts in `scratch`. Returns whether those have files.
  // Refuses storage that a service can write to, and that can be neither copied nor created anew.
  Result<bool> separate_storage(const std::filesystem::path& scratch);
  // Refuses if a node writes to a volume whose files could belong to anything but that node in this copy.
  [[nodiscard]] Result<void> check_power_can_be_cut(const std::vector<ContainerNode>& nodes) const;

 private:
  void drop_container_name(const std::string& name, Json& service, bool for_podman_compose);
  // Why the volume may lie outside the runtime's own storage; empty if it does not.
  [[nodiscard]] std::string foreign_storage(const std::string& volume) const;
  Result<void> separate_volume(const std::string& volume);

  Json config_;
  std::map<std::string, std::string> aliases_;
};

Error power_refused(const NodeName& node, const std::string& volume, const std::string& why);

}  // namespace faultline::live::containers
