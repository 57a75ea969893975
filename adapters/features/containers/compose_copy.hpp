// ComposeCopy: a Compose project, rewritten so that it can run beside the user's own and beside other copies. Pure but
// for looking at the sources of bind mounts.
//
// It has no `container_name`, no published ports and no named networks. Images that it builds are named after the
// project, so each copy builds them anew and the user's tags stay. Bind mounts and named volumes stay shared.
#pragma once

#include <map>

#include <faultline/live/containers.hpp>

#include "compose_config.hpp"

namespace faultline::live::containers {

class ComposeCopy {
 public:
  // `config`: see compose_config(), for this project name. Old versions of podman-compose fail on a network with
  // settings, so `for_podman_compose` writes an alias only where the file has such settings already.
  ComposeCopy(Json config, std::string project, bool for_podman_compose);

  // As a Compose file.
  [[nodiscard]] std::string text() const;
  // By service: its former `container_name`, by which its peers may know it. It must become a network alias.
  [[nodiscard]] const std::map<std::string, std::string>& aliases() const { return aliases_; }
  // Whether some service can write to storage that outlives the copy.
  [[nodiscard]] bool keeps_data() const;
  // Refuses if a node writes to a volume whose files could belong to anything but that node in this copy.
  [[nodiscard]] Result<void> check_power_can_be_cut(const std::vector<ContainerNode>& nodes) const;

 private:
  void drop_container_name(const std::string& name, Json& service, bool for_podman_compose);
  // Why the volume may lie outside the runtime's own storage; empty if it does not.
  [[nodiscard]] std::string foreign_storage(const std::string& volume) const;
  [[nodiscard]] bool is_shared_with_user(const std::string& volume) const;

  Json config_;
  std::string project_;
  std::map<std::string, std::string> aliases_;
};

Error power_refused(const NodeName& node, const std::string& volume, const std::string& why);

}  // namespace faultline::live::containers
